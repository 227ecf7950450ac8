<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="4" uname="n4"/>
  </nodes>
  <resources>
   <clone id="c13">
    <group id="g17">
     <primitive id="r18" class="ocf" provider="pacemaker" type="Stateful"/>
    </group>
   </clone>
   <clone id="c40">
    <meta_attributes id="b41">
     <nvpair id="p43" name="is-managed" value="false"/>
     <nvpair id="p44" name="promotable" value="true"/>
     <nvpair id="p45" name="promoted-max" value="0"/>
    </meta_attributes>
    <primitive id="r46" class="ocf" provider="pacemaker" type="Stateful">
     <meta_attributes id="b47">
      <nvpair id="p48" name="failure-timeout" value="30000h"/>
     </meta_attributes>
     <operations>
      <op id="op50" name="monitor" interval="11s" role="Unpromoted" timeout="20s"/>
     </operations>
    </primitive>
   </clone>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="4">
    <lrm_resources>
     <lrm_resource id="r46" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r46_monitor_10000" operation_key="r46_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="11:11:8:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:8;11:11:8:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="11" rc-code="8" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
      <lrm_rsc_op id="r46_last_failure_0" operation_key="r46_demote_0" operation="demote" crm_feature_set="3.16.1" transition-key="12:12:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:1;12:12:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="12" rc-code="1" op-status="0" interval="0" last-rc-change="1700000000"/>
      <lrm_rsc_op id="r46_last_0" operation_key="r46_demote_0" operation="demote" crm_feature_set="3.16.1" transition-key="12:12:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:1;12:12:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="12" rc-code="1" op-status="0" interval="0" last-rc-change="1700000000"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

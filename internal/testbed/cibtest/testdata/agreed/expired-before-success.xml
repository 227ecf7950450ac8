<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <clone id="c29">
    <group id="g33">
     <meta_attributes id="b34">
      <nvpair id="p35" name="failure-timeout" value="60s"/>
     </meta_attributes>
     <primitive id="r_a-46" class="ocf" provider="pacemaker" type="Dummy">
      <operations>
       <op id="op49" name="monitor" interval="10s"/>
       <op id="op50" name="monitor" interval="10s"/>
      </operations>
     </primitive>
    </group>
   </clone>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r_a-46" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r_a-46_last_0" operation_key="r_a-46_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r_a-46_last_failure_0" operation_key="r_a-46_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:1;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="5" rc-code="1" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
      <lrm_rsc_op id="r_a-46_monitor_10000" operation_key="r_a-46_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="6" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="45ec96a0cf251f4c8f72524c4221fa82"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <group id="g9">
    <primitive id="r10" class="ocf" provider="pacemaker" type="Dummy">
     <meta_attributes id="b11">
      <nvpair id="p13" name="multiple-active" value="stop_unexpected"/>
     </meta_attributes>
     <operations>
      <op id="op14" name="monitor" interval="10s"/>
     </operations>
    </primitive>
   </group>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r10" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r10_last_0" operation_key="r10_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r10_monitor_10000" operation_key="r10_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="2" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="r10" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r10_last_failure_0" operation_key="r10_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:1;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="1" rc-code="1" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r10_last_0" operation_key="r10_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:1;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="1" rc-code="1" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

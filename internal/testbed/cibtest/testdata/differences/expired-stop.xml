<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <primitive id="r17" class="ocf" provider="pacemaker" type="Dummy">
    <meta_attributes id="b18">
     <nvpair id="p19" name="failure-timeout" value="60s"/>
    </meta_attributes>
    <operations>
     <op id="op20" name="monitor" interval="10s"/>
    </operations>
   </primitive>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r17" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r17_monitor_10000" operation_key="r17_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="444f16b46efec1fb4e6eb8219297c273"/>
      <lrm_rsc_op id="r17_last_failure_0" operation_key="r17_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:2;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="4" rc-code="2" op-status="0" interval="0" last-rc-change="1700000000"/>
      <lrm_rsc_op id="r17_last_0" operation_key="r17_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:2;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="4" rc-code="2" op-status="0" interval="0" last-rc-change="1700000000"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

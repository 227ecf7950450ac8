<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <primitive id="fence13" class="stonith" type="fence_xvm"/>
   <clone id="c16">
    <meta_attributes id="b17">
     <nvpair id="p21" name="notify" value="true"/>
    </meta_attributes>
    <primitive id="r22" class="ocf" provider="pacemaker" type="Stateful"/>
   </clone>
   <primitive id="remote44" class="ocf" provider="pacemaker" type="remote"/>
  </resources>
  <constraints/>
  <op_defaults>
   <meta_attributes id="b8">
    <nvpair id="p9" name="on-fail" value="block"/>
   </meta_attributes>
  </op_defaults>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="2">
    <instance_attributes id="b11">
     <nvpair id="p12" name="shutdown" value="1700000000"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="remote44" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="remote44_last_0" operation_key="remote44_start_0" operation="start" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="8105794abb1dccec28434224d8d6b185"/>
      <lrm_rsc_op id="remote44_last_failure_0" operation_key="remote44_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="7:7:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;7:7:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="7" rc-code="7" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="7309dae094fd64f08db001258483dafd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

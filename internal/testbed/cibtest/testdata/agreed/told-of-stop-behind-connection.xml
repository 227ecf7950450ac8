<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="0" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <primitive id="fence10" class="stonith" type="fence_xvm"/>
   <clone id="c12">
    <meta_attributes id="b13">
     <nvpair id="p15" name="promotable" value="true"/>
     <nvpair id="p16" name="notify" value="true"/>
    </meta_attributes>
    <primitive id="r18" class="ocf" provider="pacemaker" type="Stateful">
     <meta_attributes id="b19">
      <nvpair id="p21" name="requires" value="nothing"/>
     </meta_attributes>
    </primitive>
   </clone>
   <primitive id="remote24" class="ocf" provider="pacemaker" type="remote"/>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r18" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r18_last_0" operation_key="r18_promote_0" operation="promote" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r18_monitor_10000" operation_key="r18_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:8:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:8;4:4:8:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="4" rc-code="8" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="false" crmd="offline" join="down" expected="member">
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="remote24" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="remote24_last_0" operation_key="remote24_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="8105794abb1dccec28434224d8d6b185"/>
      <lrm_rsc_op id="remote24_monitor_10000" operation_key="remote24_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="7309dae094fd64f08db001258483dafd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="remote24" uname="remote24" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="remote24">
    <lrm_resources>
     <lrm_resource id="r18" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r18_last_0" operation_key="r18_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" on_node="remote24" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r18_monitor_11000" operation_key="r18_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="remote24" call-id="2" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

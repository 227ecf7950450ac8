<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stop-all-resources" value="true"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="4" uname="n4"/>
  </nodes>
  <resources>
   <primitive id="fence29" class="stonith" type="fence_xvm"/>
   <clone id="c69">
    <group id="g74">
     <primitive id="r77" class="ocf" provider="pacemaker" type="Stateful"/>
    </group>
   </clone>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="4">
    <lrm_resources>
     <lrm_resource id="remote42" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="remote42_last_0" operation_key="remote42_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="8105794abb1dccec28434224d8d6b185"/>
      <lrm_rsc_op id="remote42_monitor_10000" operation_key="remote42_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="4" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="7309dae094fd64f08db001258483dafd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="remote42" uname="remote42" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="remote42">
    <lrm_resources>
     <lrm_resource id="r77" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r77_last_0" operation_key="r77_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="remote42" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r77_monitor_11000" operation_key="r77_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="remote42" call-id="6" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

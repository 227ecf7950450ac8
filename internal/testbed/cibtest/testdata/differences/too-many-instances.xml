<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3"/>
   <node id="4" uname="n4"/>
   <node id="5" uname="n5"/>
   <node id="6" uname="n6"/>
  </nodes>
  <resources>
   <clone id="c37">
    <meta_attributes id="b38">
     <nvpair id="p39" name="globally-unique" value="true"/>
    </meta_attributes>
    <group id="g41">
     <primitive id="r44" class="ocf" provider="pacemaker" type="Dummy"/>
    </group>
   </clone>
   <primitive id="remote70" class="ocf" provider="pacemaker" type="remote"/>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="4">
    <lrm_resources>
     <lrm_resource id="fence24" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence24_last_0" operation_key="fence24_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="fence24_monitor_10000" operation_key="fence24_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="2" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="remote70" uname="remote70" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="remote70">
    <lrm_resources>
     <lrm_resource id="r44:6" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r44:6_last_failure_0" operation_key="r44:6_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:1;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="remote70" call-id="4" rc-code="1" op-status="0" interval="0" last-rc-change="1782863000"/>
      <lrm_rsc_op id="r44:6_last_0" operation_key="r44:6_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:1;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="remote70" call-id="4" rc-code="1" op-status="0" interval="0" last-rc-change="1782863000"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

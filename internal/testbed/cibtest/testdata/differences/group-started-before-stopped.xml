<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="0" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="no-quorum-policy" value="ignore"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="2" uname="n2">
    <instance_attributes id="b6">
     <nvpair id="p8" name="standby" value="on"/>
    </instance_attributes>
   </node>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <primitive id="fence14" class="stonith" type="fence_xvm"/>
   <group id="g17">
    <primitive id="r20" class="ocf" provider="pacemaker" type="Dummy"/>
    <primitive id="r25" class="ocf" provider="pacemaker" type="Dummy">
     <meta_attributes id="b28">
      <nvpair id="p29" name="maintenance" value="true"/>
     </meta_attributes>
    </primitive>
    <primitive id="r32" class="ocf" provider="pacemaker" type="Dummy"/>
   </group>
   <group id="g34">
    <primitive id="r40" class="ocf" provider="pacemaker" type="Dummy"/>
   </group>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="r25" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r25_last_0" operation_key="r25_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="add0e1eb5f1f64188ccdcec34285c7d1" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r25_monitor_10000" operation_key="r25_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="4" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="081b3a5ffdd6c6850f89cf2d1c525306"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>

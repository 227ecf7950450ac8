<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="5" uname="n5"/>
   <node id="7" uname="n7"/>
  </nodes>
  <resources>
   <primitive id="fence45" class="stonith" type="fence_xvm"/>
   <clone id="c50">
    <meta_attributes id="b51">
     <nvpair id="p53" name="priority" value="1"/>
     <nvpair id="p54" name="resource-stickiness" value="0"/>
    </meta_attributes>
    <group id="g59">
     <meta_attributes id="b60">
      <nvpair id="p62" name="collocated" value="false"/>
     </meta_attributes>
     <primitive id="r63" class="ocf" provider="pacemaker" type="Stateful"/>
     <primitive id="r69" class="ocf" provider="pacemaker" type="Stateful">
      <instance_attributes id="b70">
       <nvpair id="p71" name="fake" value="x2"/>
      </instance_attributes>
     </primitive>
    </group>
   </clone>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="5" uname="n5" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="5">
    <lrm_resources>
     <lrm_resource id="r63" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r63_last_0" operation_key="r63_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r69" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r69_last_0" operation_key="r69_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="add0e1eb5f1f64188ccdcec34285c7d1"/>
      <lrm_rsc_op id="r69_monitor_11000" operation_key="r69_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="4" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="081b3a5ffdd6c6850f89cf2d1c525306"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="7" uname="n7" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>

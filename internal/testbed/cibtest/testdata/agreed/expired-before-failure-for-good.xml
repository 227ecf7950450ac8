<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <group id="g40">
    <primitive id="r44" class="ocf" provider="pacemaker" type="Dummy"/>
    <primitive id="r45" class="ocf" provider="pacemaker" type="Dummy">
     <instance_attributes id="b46">
      <nvpair id="p47" name="fake" value="x2"/>
     </instance_attributes>
     <meta_attributes id="b48">
      <nvpair id="p49" name="failure-timeout" value="30000h"/>
     </meta_attributes>
     <operations>
      <op id="op50" name="monitor" interval="10s" on-fail="block"/>
     </operations>
    </primitive>
   </group>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b8">
     <nvpair id="p76" name="fail-count-r45#monitor_10000" value="INFINITY"/>
     <nvpair id="p77" name="last-failure-r45#monitor_10000" value="1700000000"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r44" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r44_last_0" operation_key="r44_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="-1:193;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="-1" rc-code="193" op-status="-1" interval="0" last-rc-change="1782863990" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r45" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r45_last_0" operation_key="r45_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="add0e1eb5f1f64188ccdcec34285c7d1"/>
      <lrm_rsc_op id="r45_last_failure_0" operation_key="r45_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:1;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="6" rc-code="1" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="081b3a5ffdd6c6850f89cf2d1c525306"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>

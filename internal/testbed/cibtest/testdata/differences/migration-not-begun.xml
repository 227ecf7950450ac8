<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="4" uname="n4"/>
   <node id="5" uname="n5"/>
  </nodes>
  <resources>
   <primitive id="remote32" class="ocf" provider="pacemaker" type="remote"/>
   <primitive id="r36" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="r49" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="r56" class="ocf" provider="pacemaker" type="Dummy"/>
   <clone id="c68">
    <group id="g75">
     <primitive id="r76" class="ocf" provider="pacemaker" type="Dummy">
      <meta_attributes id="b79">
       <nvpair id="p80" name="allow-migrate" value="true"/>
      </meta_attributes>
     </primitive>
    </group>
   </clone>
   <primitive id="remote83" class="ocf" provider="pacemaker" type="remote"/>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="5" uname="n5" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="5">
    <instance_attributes id="b27">
     <nvpair id="p28" name="shutdown" value="1700000000"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="5">
    <lrm_resources>
     <lrm_resource id="fence29" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence29_last_0" operation_key="fence29_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r76:4" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r76:4_last_0" operation_key="r76:4_start_0" operation="start" crm_feature_set="3.16.1" transition-key="7:7:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;7:7:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="7" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="add0e1eb5f1f64188ccdcec34285c7d1" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r76:4_monitor_10000" operation_key="r76:4_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="8:8:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;8:8:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="8" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="081b3a5ffdd6c6850f89cf2d1c525306"/>
     </lrm_resource>
     <lrm_resource id="remote83" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="remote83_last_0" operation_key="remote83_start_0" operation="start" crm_feature_set="3.16.1" transition-key="9:9:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="-1:193;9:9:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="-1" rc-code="193" op-status="-1" interval="0" last-rc-change="1782863990" op-digest="8105794abb1dccec28434224d8d6b185"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1" no-quorum-panic="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <group id="g40">
    <meta_attributes id="b41">
     <nvpair id="p43" name="failure-timeout" value="60s"/>
    </meta_attributes>
    <primitive id="r54" class="ocf" provider="pacemaker" type="Dummy"/>
   </group>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="r54" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r54_last_failure_0" operation_key="r54_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="10:10:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:2;10:10:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="10" rc-code="2" op-status="0" interval="0" last-rc-change="1782863000" op-digest="add0e1eb5f1f64188ccdcec34285c7d1" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r54_last_0" operation_key="r54_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="10:10:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:2;10:10:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="10" rc-code="2" op-status="0" interval="0" last-rc-change="1782863000" op-digest="add0e1eb5f1f64188ccdcec34285c7d1" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

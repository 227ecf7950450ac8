<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="0" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stonith-enabled" value="false"/>
    <nvpair id="p7" name="stop-orphan-actions" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <group id="g26">
    <primitive id="r.x36" class="ocf" provider="pacemaker" type="Dummy"/>
   </group>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="3">
    <instance_attributes id="b25">
     <nvpair id="p44" name="fail-count-r.x36#monitor_10000" value="INFINITY"/>
    </instance_attributes>
   </transient_attributes>
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="r.x36" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r.x36_last_0" operation_key="r.x36_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r.x36_last_failure_0" operation_key="r.x36_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="5" rc-code="7" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

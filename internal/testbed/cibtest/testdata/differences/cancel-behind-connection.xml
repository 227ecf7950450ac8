<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="options">
    <nvpair id="stonith" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <primitive id="far" class="ocf" provider="pacemaker" type="remote">
   </primitive>
   <primitive id="r" class="ocf" provider="pacemaker" type="Dummy">
    <meta_attributes id="r-meta">
     <nvpair id="r-maintenance" name="maintenance" value="true"/>
    </meta_attributes>
    <operations>
     <op id="r-monitor" name="monitor" interval="10s" timeout="20s"/>
    </operations>
   </primitive>
  </resources>
  <constraints>
   <rsc_location id="nowhere" rsc="far" node="n1" score="-INFINITY"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="far" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="far_last_0" operation_key="far_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="far" uname="far" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="far">
    <lrm_resources>
     <lrm_resource id="r" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r_last_0" operation_key="r_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="far" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r_monitor_10000" operation_key="r_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="far" call-id="4" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p3" name="enable-startup-probes" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3"/>
   <node id="4" uname="n4"/>
   <node id="5" uname="n5"/>
  </nodes>
  <resources>
   <primitive id="fence36" class="stonith" type="fence_xvm">
    <meta_attributes id="b39">
     <nvpair id="p40" name="provides" value="unfencing"/>
    </meta_attributes>
   </primitive>
   <bundle id="bundle66">
    <podman image="x:latest" replicas="3"/>
    <network/>
   </bundle>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="4">
    <lrm_resources>
     <lrm_resource id="bundle66-podman-1" class="ocf" provider="heartbeat" type="podman">
      <lrm_rsc_op id="bundle66-podman-1_last_0" operation_key="bundle66-podman-1_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f5ce5b20d056a4ec65b5b107cff9f32c"/>
      <lrm_rsc_op id="bundle66-podman-1_monitor_60000" operation_key="bundle66-podman-1_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="6" rc-code="0" op-status="0" interval="60000" last-rc-change="1700000000" op-digest="8adbf2b606343b49f62e133f9684e783"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="5" uname="n5" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="5">
    <lrm_resources>
     <lrm_resource id="fence36" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence36_last_0" operation_key="fence36_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="45ec96a0cf251f4c8f72524c4221fa82" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="fence36_monitor_10000" operation_key="fence36_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="2" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r45" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r45_last_0" operation_key="r45_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r45_monitor_10000" operation_key="r45_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="4" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="bundle66-podman-0" class="ocf" provider="heartbeat" type="podman">
      <lrm_rsc_op id="bundle66-podman-0_last_0" operation_key="bundle66-podman-0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="c0704bfbbbb78ee38b286b09e52a8dfa" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="bundle66-podman-0_monitor_60000" operation_key="bundle66-podman-0_monitor_60000" operation="monitor" crm_feature_set="3.16.1" transition-key="7:7:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;7:7:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="7" rc-code="0" op-status="0" interval="60000" last-rc-change="1782863000" op-digest="7914f81a63101ee41b9d4a73cb712a8c"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

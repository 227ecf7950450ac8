<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <primitive id="r23" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="vm29" class="ocf" provider="heartbeat" type="VirtualDomain">
    <meta_attributes id="b33">
     <nvpair id="p34" name="remote-node" value="guest32"/>
    </meta_attributes>
   </primitive>
  </resources>
  <constraints>
   <rsc_colocation id="col45" score="100" rsc="vm29" with-rsc="r23"/>
   <rsc_location id="loc47" rsc="r23" node="guest32" score="INFINITY"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="fence12" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence12_last_0" operation_key="fence12_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="guest32" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="guest32_last_failure_0" operation_key="guest32_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="7:7:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;7:7:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="7" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="154414f759eb315bc62a8a6731afdc64"/>
      <lrm_rsc_op id="guest32_last_0" operation_key="guest32_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="7:7:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;7:7:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="7" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="154414f759eb315bc62a8a6731afdc64"/>
      <lrm_rsc_op id="guest32_monitor_30000" operation_key="guest32_monitor_30000" operation="monitor" crm_feature_set="3.16.1" transition-key="8:8:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;8:8:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="8" rc-code="0" op-status="0" interval="30000" last-rc-change="1700000000" op-digest="07c7e01fcdac9aaa85a4fbf8f6602b74"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <primitive id="fence13" class="stonith" type="fence_xvm"/>
   <primitive id="vm49" class="ocf" provider="heartbeat" type="VirtualDomain">
    <meta_attributes id="b59">
     <nvpair id="p60" name="remote-node" value="guest58"/>
    </meta_attributes>
   </primitive>
   <group id="g69">
    <primitive id="r78" class="ocf" provider="pacemaker" type="Dummy">
     <operations>
      <op id="op81" name="monitor" interval="10s"/>
     </operations>
    </primitive>
   </group>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="guest58" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="guest58_last_0" operation_key="guest58_start_0" operation="start" crm_feature_set="3.16.1" transition-key="9:9:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;9:9:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="9" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="a73ec0b3bdf15e5cb4fbde2388dbc6f3" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="guest58_monitor_30000" operation_key="guest58_monitor_30000" operation="monitor" crm_feature_set="3.16.1" transition-key="10:10:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;10:10:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="10" rc-code="0" op-status="0" interval="30000" last-rc-change="1782863000" op-digest="c36f7b59f39294c32e2b20a75cb97043"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="guest58" uname="guest58" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="guest58">
    <lrm_resources>
     <lrm_resource id="r78" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r78_last_0" operation_key="r78_start_0" operation="start" crm_feature_set="3.16.1" transition-key="11:11:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;11:11:0:0abcdef0-1234-5678-9abc-def012345678" on_node="guest58" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r78_monitor_10000" operation_key="r78_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="12:12:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;12:12:0:0abcdef0-1234-5678-9abc-def012345678" on_node="guest58" call-id="12" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="4" uname="n4"/>
  </nodes>
  <resources>
   <primitive id="vm9" class="ocf" provider="heartbeat" type="VirtualDomain">
    <meta_attributes id="b16">
     <nvpair id="p17" name="remote-node" value="guest15"/>
    </meta_attributes>
   </primitive>
   <primitive id="r19" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="r24" class="ocf" provider="pacemaker" type="Dummy">
    <meta_attributes id="b25">
     <nvpair id="p27" name="allow-migrate" value="true"/>
    </meta_attributes>
   </primitive>
  </resources>
  <constraints>
   <rsc_ticket id="tick30" rsc="vm9" ticket="ticketA" loss-policy="freeze"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="4">
    <lrm_resources>
     <lrm_resource id="vm9" class="ocf" provider="heartbeat" type="VirtualDomain">
      <lrm_rsc_op id="vm9_last_0" operation_key="vm9_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="7aa917fc591e81f55a4f86d01a8fb272"/>
      <lrm_rsc_op id="vm9_monitor_10000" operation_key="vm9_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="2" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="dba3899c3d308df19c2befa51f97873c"/>
     </lrm_resource>
     <lrm_resource id="guest15" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="guest15_last_0" operation_key="guest15_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="b5460dbabbfff495b44c637212c34a82"/>
      <lrm_rsc_op id="guest15_monitor_30000" operation_key="guest15_monitor_30000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="4" rc-code="0" op-status="0" interval="30000" last-rc-change="1782863000" op-digest="17c21f696c7676b828247522c8cb66e1"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="guest15" uname="guest15" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="guest15">
    <lrm_resources>
     <lrm_resource id="r24" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r24_last_0" operation_key="r24_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="guest15" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

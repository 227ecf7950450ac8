<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="0" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <primitive id="fence10" class="stonith" type="fence_xvm"/>
   <primitive id="vm132" class="ocf" provider="heartbeat" type="VirtualDomain">
    <meta_attributes id="b137">
     <nvpair id="p138" name="remote-node" value="guest136"/>
    </meta_attributes>
   </primitive>
   <clone id="c182">
    <meta_attributes id="b183">
     <nvpair id="p186" name="clone-max" value="2"/>
    </meta_attributes>
    <primitive id="r188" class="ocf" provider="pacemaker" type="Stateful">
     <operations>
      <op id="op192" name="monitor" interval="11s" role="Unpromoted"/>
     </operations>
    </primitive>
   </clone>
   <primitive id="remote267" class="ocf" provider="pacemaker" type="remote"/>
   <primitive id="vm316" class="ocf" provider="heartbeat" type="VirtualDomain">
    <meta_attributes id="b324">
     <nvpair id="p325" name="remote-node" value="guest323"/>
    </meta_attributes>
   </primitive>
  </resources>
  <constraints>
   <rsc_colocation id="col341" score="-100" rsc="vm316" with-rsc="c182"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r188" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r188_last_0" operation_key="r188_start_0" operation="start" crm_feature_set="3.16.1" transition-key="36:36:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;36:36:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="36" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r188_monitor_11000" operation_key="r188_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="37:37:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;37:37:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="37" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <primitive id="fence31" class="stonith" type="fence_xvm"/>
   <primitive id="r_33" class="systemd" type="x"/>
   <primitive id="r37" class="ocf" provider="pacemaker" type="Dummy"/>
   <clone id="c47">
    <meta_attributes id="b48">
     <nvpair id="p50" name="globally-unique" value="true"/>
    </meta_attributes>
    <primitive id="r51" class="ocf" provider="pacemaker" type="Dummy"/>
   </clone>
   <primitive id="vm76" class="ocf" provider="heartbeat" type="VirtualDomain">
    <meta_attributes id="b86">
     <nvpair id="p87" name="remote-node" value="guest85"/>
    </meta_attributes>
   </primitive>
  </resources>
  <constraints>
   <rsc_ticket id="tick104" ticket="ticketB" rsc="vm76" loss-policy="freeze"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="vm76" class="ocf" provider="heartbeat" type="VirtualDomain">
      <lrm_rsc_op id="vm76_last_0" operation_key="vm76_start_0" operation="start" crm_feature_set="3.16.1" transition-key="11:11:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;11:11:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="11" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="7aa917fc591e81f55a4f86d01a8fb272"/>
      <lrm_rsc_op id="vm76_monitor_10000" operation_key="vm76_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="12:12:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;12:12:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="12" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="12d3e7e47eb381c0a7033c57c9703ac3"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>

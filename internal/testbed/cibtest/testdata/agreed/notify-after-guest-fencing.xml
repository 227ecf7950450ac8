<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="5" uname="n5"/>
  </nodes>
  <resources>
   <primitive id="vm310" class="ocf" provider="heartbeat" type="VirtualDomain">
    <meta_attributes id="b316">
     <nvpair id="p317" name="remote-node" value="guest315"/>
    </meta_attributes>
   </primitive>
   <clone id="c407">
    <meta_attributes id="b408">
     <nvpair id="p410" name="notify" value="true"/>
    </meta_attributes>
    <group id="g411">
     <primitive id="r415" class="ocf" provider="pacemaker" type="Stateful"/>
    </group>
   </clone>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="5" uname="n5" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="5">
    <lrm_resources>
     <lrm_resource id="r415" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r415_last_0" operation_key="r415_start_0" operation="start" crm_feature_set="3.16.1" transition-key="61:61:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;61:61:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="61" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="45ec96a0cf251f4c8f72524c4221fa82"/>
      <lrm_rsc_op id="r415_monitor_11000" operation_key="r415_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="62:62:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;62:62:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="62" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="guest315" uname="guest315" remote_node="true" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="guest315">
    <lrm_resources>
     <lrm_resource id="fence30" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence30_last_0" operation_key="fence30_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="guest315" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r415" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r415_last_0" operation_key="r415_start_0" operation="start" crm_feature_set="3.16.1" transition-key="54:54:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;54:54:0:0abcdef0-1234-5678-9abc-def012345678" on_node="guest315" call-id="54" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r415_monitor_11000" operation_key="r415_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="55:55:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;55:55:0:0abcdef0-1234-5678-9abc-def012345678" on_node="guest315" call-id="55" rc-code="0" op-status="0" interval="11000" last-rc-change="1782863000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

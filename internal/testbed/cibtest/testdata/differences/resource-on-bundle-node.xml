<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <primitive id="fence8" class="stonith" type="fence_xvm"/>
   <bundle id="bundle11">
    <docker image="x:latest" replicas="1" promoted-max="1"/>
    <network control-port="9999"/>
    <primitive id="r12" class="ocf" provider="pacemaker" type="Stateful"/>
   </bundle>
   <clone id="c20">
    <group id="g27">
     <primitive id="r31" class="ocf" provider="pacemaker" type="Stateful"/>
    </group>
   </clone>
   <primitive id="r38" class="ocf" provider="pacemaker" type="Dummy"/>
   <group id="g42">
    <primitive id="r46" class="ocf" provider="pacemaker" type="Dummy"/>
   </group>
   <primitive id="r50" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints>
   <rsc_location id="loc70" rsc="r50">
    <rule id="rule71" score="INFINITY" boolean-op="and">
     <expression id="expr73" attribute="#kind" operation="ne" value="remote"/>
    </rule>
   </rsc_location>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <transient_attributes id="1">
    <instance_attributes id="b6"/>
   </transient_attributes>
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="fence8" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence8_last_0" operation_key="fence8_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r31" class="ocf" provider="pacemaker" type="Stateful">
      <lrm_rsc_op id="r31_last_0" operation_key="r31_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="45ec96a0cf251f4c8f72524c4221fa82"/>
      <lrm_rsc_op id="r31_monitor_11000" operation_key="r31_monitor_11000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="3" rc-code="0" op-status="0" interval="11000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
     <lrm_resource id="r38" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r38_last_0" operation_key="r38_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;4:4:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="4" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
     <lrm_resource id="r50" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r50_last_0" operation_key="r50_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;5:5:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
     </lrm_resource>
     <lrm_resource id="r57" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r57_last_0" operation_key="r57_start_0" operation="start" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="6" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
      <lrm_rsc_op id="r57_monitor_10000" operation_key="r57_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="7:7:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;7:7:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="7" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <tickets>
   <ticket_state id="ticketB" granted="false"/>
  </tickets>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1" no-quorum-panic="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <primitive id="fence16" class="stonith" type="fence_xvm"/>
   <primitive id="remote20" class="ocf" provider="pacemaker" type="remote">
    <operations>
     <op id="op26" name="monitor" interval="10s" on-fail="ignore"/>
    </operations>
   </primitive>
  </resources>
  <constraints/>
  <rsc_defaults>
   <meta_attributes id="b1">
    <rule id="rule4">
     <rsc_expression id="expr3" class="ocf" provider="pacemaker"/>
    </rule>
    <nvpair id="p2" name="is-managed" value="false"/>
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="remote20" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="remote20_last_0" operation_key="remote20_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="8105794abb1dccec28434224d8d6b185"/>
      <lrm_rsc_op id="remote20_last_failure_0" operation_key="remote20_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:5;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="6" rc-code="5" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="7309dae094fd64f08db001258483dafd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="remote20" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="remote20_last_0" operation_key="remote20_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;2:2:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="2" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" op-digest="8105794abb1dccec28434224d8d6b185"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

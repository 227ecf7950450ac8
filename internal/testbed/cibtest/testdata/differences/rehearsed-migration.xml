<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="0" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="3" uname="n3"/>
   <node id="4" uname="n4"/>
  </nodes>
  <resources>
   <primitive id="r46" class="ocf" provider="pacemaker" type="Dummy">
    <operations>
     <op id="op54" name="monitor" interval="30s" role="Stopped"/>
    </operations>
   </primitive>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="4">
    <lrm_resources>
     <lrm_resource id="r46" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r46_last_0" operation_key="r46_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
      <lrm_rsc_op id="r46_monitor_10000" operation_key="r46_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
      <lrm_rsc_op id="r46_migrate_to_0" operation_key="r46_migrate_to_0" operation="migrate_to" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n4" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" migrate_source="n4" migrate_target="n3"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

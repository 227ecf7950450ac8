<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="0" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <primitive id="fence16" class="stonith" type="fence_xvm"/>
   <primitive id="remote20" class="ocf" provider="pacemaker" type="remote"/>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="3" uname="n3" in_ccm="false" crmd="offline" join="down" expected="down">
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="remote20" class="ocf" provider="pacemaker" type="remote">
      <lrm_rsc_op id="remote20_last_0" operation_key="remote20_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="8105794abb1dccec28434224d8d6b185"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

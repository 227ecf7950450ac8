<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <primitive id="fence16" class="stonith" type="fence_xvm"/>
   <group id="g20">
    <primitive id="r23" class="ocf" provider="pacemaker" type="Dummy">
     <meta_attributes id="b26">
      <nvpair id="p27" name="allow-migrate" value="true"/>
     </meta_attributes>
    </primitive>
   </group>
   <primitive id="remote28" class="ocf" provider="pacemaker" type="remote"/>
  </resources>
  <constraints>
   <rsc_ticket id="tick45" rsc="fence16" ticket="ticketB"/>
   <rsc_order id="ord47" first="fence16" then="remote28"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r23" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r23_last_0" operation_key="r23_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="183d9a4a4a8255b6330127e9450df925"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="5" uname="n5"/>
  </nodes>
  <resources>
   <primitive id="fence30" class="stonith" type="fence_xvm"/>
   <clone id="c33">
    <group id="g37">
     <primitive id="r42" class="ocf" provider="pacemaker" type="Dummy">
      <operations>
       <op id="op45" name="monitor" interval="10s"/>
      </operations>
     </primitive>
    </group>
   </clone>
  </resources>
  <constraints>
   <rsc_ticket id="tick49" rsc="c33" ticket="ticketB"/>
  </constraints>
  <rsc_defaults>
   <meta_attributes id="b1">
    <nvpair id="p2" name="failure-timeout" value="600s"/>
   </meta_attributes>
  </rsc_defaults>
 </configuration>
 <status>
  <node_state id="5" uname="n5" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="5">
    <lrm_resources>
     <lrm_resource id="r42" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r42_last_0" operation_key="r42_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="183d9a4a4a8255b6330127e9450df925"/>
      <lrm_rsc_op id="r42_last_failure_0" operation_key="r42_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:5;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n5" call-id="6" rc-code="5" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="0644a4ae2e79f4b66051ac5f4e6c60ee"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="2" uname="n2"/>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <primitive id="fence15" class="stonith" type="fence_xvm"/>
   <primitive id="vm34" class="ocf" provider="heartbeat" type="VirtualDomain">
    <meta_attributes id="b41">
     <nvpair id="p42" name="remote-node" value="guest40"/>
    </meta_attributes>
   </primitive>
   <group id="g43">
    <primitive id="r44" class="ocf" provider="pacemaker" type="Dummy">
     <meta_attributes id="b47">
      <nvpair id="p48" name="allow-migrate" value="true"/>
     </meta_attributes>
    </primitive>
   </group>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="pending" expected="down"/>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="r44" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r44_last_0" operation_key="r44_start_0" operation="start" crm_feature_set="3.16.1" transition-key="7:7:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;7:7:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="7" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="183d9a4a4a8255b6330127e9450df925"/>
      <lrm_rsc_op id="r44_monitor_10000" operation_key="r44_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="8:8:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;8:8:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="8" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="0644a4ae2e79f4b66051ac5f4e6c60ee"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <clone id="c30">
    <meta_attributes id="b31">
     <nvpair id="p32" name="globally-unique" value="true"/>
    </meta_attributes>
    <primitive id="r35" class="ocf" provider="pacemaker" type="Dummy">
     <operations>
      <op id="op38" name="monitor" interval="10s"/>
     </operations>
    </primitive>
   </clone>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r35:0" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r35:0_last_0" operation_key="r35:0_start_0" operation="start" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="4" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="183d9a4a4a8255b6330127e9450df925"/>
      <lrm_rsc_op id="r35:0_monitor_10000" operation_key="r35:0_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="5" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="0644a4ae2e79f4b66051ac5f4e6c60ee"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="3" uname="n3" in_ccm="true" crmd="online" join="pending" expected="down">
   <lrm id="3">
    <lrm_resources>
     <lrm_resource id="fence25" class="stonith" type="fence_xvm">
      <lrm_rsc_op id="fence25_last_0" operation_key="fence25_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="1:1:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;1:1:7:0abcdef0-1234-5678-9abc-def012345678" on_node="n3" call-id="1" rc-code="7" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" op-force-restart=" state " op-restart-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

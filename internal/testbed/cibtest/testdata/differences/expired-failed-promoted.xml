<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <primitive id="r33" class="ocf" provider="pacemaker" type="Dummy">
    <meta_attributes id="b36">
     <nvpair id="p38" name="failure-timeout" value="30000h"/>
    </meta_attributes>
    <operations>
     <op id="op41" name="monitor" interval="10s"/>
    </operations>
   </primitive>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r33" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r33_last_0" operation_key="r33_start_0" operation="start" crm_feature_set="3.16.1" transition-key="7:7:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;7:7:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="7" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="add0e1eb5f1f64188ccdcec34285c7d1"/>
      <lrm_rsc_op id="r33_last_failure_0" operation_key="r33_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="8:8:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:9;8:8:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="8" rc-code="9" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="081b3a5ffdd6c6850f89cf2d1c525306"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

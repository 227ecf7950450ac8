<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <primitive id="r38" class="ocf" provider="pacemaker" type="Dummy">
    <meta_attributes id="b41">
     <nvpair id="p44" name="failure-timeout" value="60s"/>
    </meta_attributes>
    <operations>
     <op id="op45" name="monitor" interval="10000ms"/>
     <op id="op46" name="monitor" interval="10s"/>
    </operations>
   </primitive>
   <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="r38" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r38_last_0" operation_key="r38_start_0" operation="start" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="2" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
      <lrm_rsc_op id="r38_monitor_10000" operation_key="r38_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="3" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
      <lrm_rsc_op id="r38_last_failure_0" operation_key="r38_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="4" rc-code="7" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <primitive id="fence26" class="stonith" type="fence_xvm"/>
   <clone id="c32">
    <meta_attributes id="b33">
     <nvpair id="p34" name="interleave" value="true"/>
    </meta_attributes>
    <group id="g35">
     <primitive id="r36" class="ocf" provider="pacemaker" type="Dummy">
      <meta_attributes id="b39">
       <nvpair id="p40" name="maintenance" value="true"/>
      </meta_attributes>
     </primitive>
     <primitive id="r44" class="ocf" provider="pacemaker" type="Dummy">
      <instance_attributes id="b45">
       <nvpair id="p46" name="fake" value="x2"/>
      </instance_attributes>
      <operations>
       <op id="op51" name="monitor" interval="10s" />
      </operations>
     </primitive>
    </group>
   </clone>
  </resources>
  <constraints>
   <rsc_colocation id="col63" score="INFINITY">
    <resource_set id="set64">
     <resource_ref id="fence26"/>
     <resource_ref id="c32"/>
    </resource_set>
   </rsc_colocation>
   <rsc_location id="loc66" rsc="fence26">
    <rule id="rule67" score-attribute="weight">
     <expression id="expr68" attribute="site" operation="ne" value="b"/>
    </rule>
   </rsc_location>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="r36" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r36_last_0" operation_key="r36_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:3:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;3:3:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="3" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="bec0fe1646f0a09f1d2f8b95c65e4a6b"/>
      <lrm_rsc_op id="r36_monitor_10000" operation_key="r36_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="4:4:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;4:4:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="4" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="fc53638595903a7313f3333ae19ffa05"/>
     </lrm_resource>
     <lrm_resource id="r44" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r44_last_0" operation_key="r44_start_0" operation="start" crm_feature_set="3.16.1" transition-key="7:7:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;7:7:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="7" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="add0e1eb5f1f64188ccdcec34285c7d1"/>
      <lrm_rsc_op id="r44_monitor_10000" operation_key="r44_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="8:8:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;8:8:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n1" call-id="8" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="081b3a5ffdd6c6850f89cf2d1c525306"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

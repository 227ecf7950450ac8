<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <clone id="c30">
    <meta_attributes id="b31">
     <nvpair id="p32" name="clone-max" value="1"/>
    </meta_attributes>
    <primitive id="r33" class="ocf" provider="pacemaker" type="Dummy"/>
   </clone>
   <clone id="c38">
    <meta_attributes id="b39">
     <nvpair id="p40" name="globally-unique" value="true"/>
     <nvpair id="p41" name="clone-node-max" value="3"/>
    </meta_attributes>
    <primitive id="r43" class="ocf" provider="pacemaker" type="Dummy"/>
   </clone>
  </resources>
  <constraints>
   <rsc_colocation id="col56" score="50" rsc="c38" with-rsc="c30"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="2">
    <lrm_resources>
     <lrm_resource id="r43:1" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="r43:1_last_0" operation_key="r43:1_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
      <lrm_rsc_op id="r43:1_monitor_10000" operation_key="r43:1_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="6:6:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;6:6:0:0abcdef0-1234-5678-9abc-def012345678" on_node="n2" call-id="6" rc-code="0" op-status="0" interval="10000" last-rc-change="1700000000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
 </status>
</cib>

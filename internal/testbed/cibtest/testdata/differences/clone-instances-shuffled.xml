<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="o">
    <nvpair id="o-stonith-enabled" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <primitive id="x" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="y" class="ocf" provider="pacemaker" type="Dummy"/>
   <clone id="c">
   <primitive id="i" class="ocf" provider="pacemaker" type="Dummy"/>
   </clone>
  </resources>
  <constraints>
   <rsc_location id="l" rsc="c" node="n2" score="10"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
   <lrm id="1">
    <lrm_resources>
     <lrm_resource id="i" class="ocf" provider="pacemaker" type="Dummy">
      <lrm_rsc_op id="i_last_0" operation_key="i_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:a" transition-magic="0:0;1:1:0:a" on_node="n1" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
     </lrm_resource>
    </lrm_resources>
   </lrm>
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
  </node_state>
 </status>
</cib>

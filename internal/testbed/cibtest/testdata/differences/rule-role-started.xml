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
   <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints>
   <rsc_location id="l" rsc="a"><rule id="r" role="Started" score="10"><expression id="e" attribute="#uname" operation="eq" value="n2"/></rule></rsc_location>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
  </node_state>
 </status>
</cib>

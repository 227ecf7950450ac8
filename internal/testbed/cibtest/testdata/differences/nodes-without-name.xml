<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <primitive id="remote18" class="ocf" provider="pacemaker" type="remote"/>
   <group id="g23">
    <primitive id="r26" class="ocf" provider="pacemaker" type="Dummy"/>
    <primitive id="r31" class="ocf" provider="pacemaker" type="Dummy"/>
   </group>
   <primitive id="remote35" class="ocf" provider="pacemaker" type="remote"/>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b1">
    <nvpair id="p2" name="placement-strategy" value="utilization"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="4" uname="n4"/>
   <node id="5" uname="n5"/>
  </nodes>
  <resources>
   <primitive id="fence13" class="stonith" type="fence_xvm"/>
   <primitive id="remote18" class="ocf" provider="pacemaker" type="remote"/>
   <group id="g32">
    <primitive id="r35" class="ocf" provider="pacemaker" type="Dummy">
     <utilization id="b36">
      <nvpair id="p37" name="cpu" value="1"/>
     </utilization>
    </primitive>
   </group>
  </resources>
  <constraints>
   <rsc_colocation id="col51" score="INFINITY" rsc="g32" with-rsc="remote18"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member"/>
  <node_state id="5" uname="n5" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>

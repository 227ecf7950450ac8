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
   <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
   <group id="g">
   <primitive id="m1" class="ocf" provider="pacemaker" type="Dummy"/>
   <primitive id="m2" class="ocf" provider="pacemaker" type="Dummy"/>
   </group>
  </resources>
  <constraints>
   <rsc_location id="l" rsc="a" node="n2" score="10"/>
   <rsc_location id="k" rsc="x" node="n1" score="INFINITY"/>
   <rsc_location id="k2" rsc="g" node="n1" score="10"/>
   <rsc_colocation id="c" rsc="m2" with-rsc="a" score="500"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
  </node_state>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
  </node_state>
 </status>
</cib>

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
   <primitive id="vm4" class="ocf" provider="heartbeat" type="VirtualDomain">
    <meta_attributes id="b13">
     <nvpair id="p14" name="remote-node" value="guest12"/>
    </meta_attributes>
   </primitive>
   <group id="g24">
    <primitive id="r27" class="ocf" provider="pacemaker" type="Dummy"/>
    <primitive id="r34" class="ocf" provider="pacemaker" type="Dummy">
     <meta_attributes id="b35">
      <nvpair id="p36" name="container-attribute-target" value="host"/>
     </meta_attributes>
    </primitive>
   </group>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="b4">
    <nvpair id="p5" name="maintenance-mode" value="true"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="3" uname="n3"/>
  </nodes>
  <resources>
   <primitive id="fence36" class="stonith" type="fence_xvm">
    <meta_attributes id="b40">
     <nvpair id="p41" name="provides" value="unfencing"/>
    </meta_attributes>
   </primitive>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="3" uname="n3" in_ccm="false" crmd="offline" join="down" expected="member">
   <transient_attributes id="3">
    <instance_attributes id="b21">
     <nvpair id="p47" name="#digests-all" value="fence36:fence_xvm:65f33f88eda6bf199167c078f9ba2d6c,"/>
    </instance_attributes>
   </transient_attributes>
  </node_state>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="2" uname="n2"/>
  </nodes>
  <resources>
   <primitive id="fence31" class="stonith" type="fence_xvm"/>
   <primitive id="r36" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints>
   <rsc_order id="ord70" first="tag59" then="r36" first-action="promote"/>
  </constraints>
  <tags>
   <tag id="tag59">
    <obj_ref id="fence31"/>
   </tag>
  </tags>
 </configuration>
 <status>
  <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="4" uname="n4"/>
  </nodes>
  <resources>
   <primitive id="fence19" class="stonith" type="fence_xvm"/>
   <primitive id="vm23" class="ocf" provider="heartbeat" type="VirtualDomain">
    <meta_attributes id="b27">
     <nvpair id="p28" name="remote-node" value="guest26"/>
    </meta_attributes>
   </primitive>
   <primitive id="r29" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints>
   <rsc_colocation id="col36" score="INFINITY" rsc="r29" with-rsc="fence19"/>
   <rsc_colocation id="col40" score="-1" rsc="r29" with-rsc="fence19"/>
  </constraints>
 </configuration>
 <status>
  <node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>

<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1" no-quorum-panic="1">
 <configuration>
  <crm_config/>
  <nodes>
   <node id="6" uname="n6"/>
  </nodes>
  <resources>
   <clone id="c33">
    <meta_attributes id="b34">
     <nvpair id="p35" name="clone-max" value="0"/>
    </meta_attributes>
    <primitive id="r36" class="ocf" provider="pacemaker" type="Dummy"/>
   </clone>
   <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
  </resources>
  <constraints/>
 </configuration>
 <status>
  <node_state id="6" uname="n6" in_ccm="true" crmd="online" join="member" expected="member"/>
 </status>
</cib>

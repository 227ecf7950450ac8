<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
 <configuration>
  <crm_config>
   <cluster_property_set id="o">
    <nvpair id="o-stonith-enabled" name="stonith-enabled" value="false"/>
   </cluster_property_set>
  </crm_config>
  <nodes>
   <node id="1" uname="n1"/>
  </nodes>
  <resources>
   <clone id="c"><meta_attributes id="c-m"><nvpair id="c-clone_node_max" name="clone-node-max" value="2"/><nvpair id="c-clone_max" name="clone-max" value="2"/></meta_attributes>
   <primitive id="i" class="ocf" provider="pacemaker" type="Dummy"/>
   </clone>
  </resources>
  <constraints>
  </constraints>
 </configuration>
 <status>
  <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
  </node_state>
 </status>
</cib>

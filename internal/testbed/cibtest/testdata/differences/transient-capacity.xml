<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="options-fencing" name="stonith-enabled" value="false"/>
        <nvpair id="options-placement" name="placement-strategy" value="utilization"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="ash">
        <utilization id="ash-has"><nvpair id="ash-has-memory" name="memory" value="10"/></utilization>
      </node>
      <node id="2" uname="oak"/>
    </nodes>
    <resources>
      <primitive id="database" class="ocf" provider="heartbeat" type="Dummy">
        <utilization id="database-needs"><nvpair id="database-needs-memory" name="memory" value="50"/></utilization>
      </primitive>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="ash" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="1">
        <utilization id="ash-measured"><nvpair id="ash-measured-memory" name="memory" value="100"/></utilization>
      </transient_attributes>
    </node_state>
    <node_state id="2" uname="oak" in_ccm="true" crmd="online" join="member" expected="member">
      <transient_attributes id="2">
        <utilization id="oak-measured"><nvpair id="oak-measured-memory" name="memory" value="60"/></utilization>
      </transient_attributes>
    </node_state>
  </status>
</cib>

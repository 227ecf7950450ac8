<cib validate-with="pacemaker-3.0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o1" name="cluster-name" value="erp"/>
        <nvpair id="o2" name="have-watchdog" value="true"/>
        <nvpair id="o3" name="stonith-enabled" value="true"/>
        <nvpair id="o4" name="stonith-timeout" value="71"/>
        <nvpair id="o5" name="no-quorum-policy" value="ignore"/>
      </cluster_property_set>
    </crm_config>
    <nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/></nodes>
    <resources>
      <primitive id="stonith-sbd" class="stonith" type="external/sbd">
        <instance_attributes id="s"><nvpair id="s1" name="pcmk_delay_max" value="30s"/></instance_attributes>
      </primitive>
      <primitive id="app" class="ocf" provider="heartbeat" type="Dummy">
        <operations><op id="m" name="monitor" interval="10s"/></operations>
      </primitive>
    </resources>
    <constraints/>
  </configuration>
</cib>

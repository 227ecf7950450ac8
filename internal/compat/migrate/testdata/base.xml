<cib validate-with="pacemaker-3.7" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <!-- Neither wait for absent nodes at a start, nor throttle by the load of all lab hosts. -->
        <nvpair id="deadtime" name="dc-deadtime" value="5s"/>
        <nvpair id="load" name="load-threshold" value="10000%"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <primitive id="power" class="stonith" type="fence_lab">
        <instance_attributes id="power-params"><nvpair id="hosts" name="pcmk_host_list" value="NODES"/></instance_attributes>
        <operations><op id="power-monitor" name="monitor" interval="60s"/></operations>
      </primitive>
    </resources>
    <constraints/>
    <rsc_defaults>
      <meta_attributes id="resource-defaults"><nvpair id="stay" name="resource-stickiness" value="100"/></meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="operation-defaults"><nvpair id="timeout" name="timeout" value="100s"/></meta_attributes>
    </op_defaults>
  </configuration>
  <status/>
</cib>

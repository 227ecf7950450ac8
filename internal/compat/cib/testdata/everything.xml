<?xml version="1.0" encoding="UTF-8"?>
<!-- One of everything that a CIB can hold. -->
<cib validate-with="pacemaker-2.10" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1" no-quorum-panic="true" dc-uuid="1" execution-date="1500000000">
  <configuration>
    <crm_config>
      <cluster_property_set id="opts">
        <nvpair id="opts-1" name="cluster-name" value="demo"/>
        <nvpair id="opts-2" name="stonith-enabled" value="true"/>
        <nvpair id="opts-3" name="stop-orphan-resources" value="false"/>
        <nvpair id="opts-4" name="no-quorum-policy" value="suicide"/>
        <nvpair id="opts-5" name="no-value"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="alpha" type="member" score="5">
        <instance_attributes id="n1"><nvpair id="n1-1" name="rack" value="a &amp; b"/></instance_attributes>
        <utilization id="n1u"><nvpair id="n1u-1" name="cpu" value="4"/></utilization>
      </node>
      <node id="far" uname="far" type="remote"/>
    </nodes>
    <resources>
      <group id="web">
        <meta_attributes id="web-m"><nvpair id="web-m1" name="is-managed" value="true"/></meta_attributes>
        <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2" description="address">
          <instance_attributes id="ip-p" score="7"><nvpair id="ip-p1" name="ip" value="192.0.2.1"/></instance_attributes>
          <operations id="ip-ops">
            <op id="ip-m" name="monitor" interval="10s" timeout="20s" role="Master" on-fail="restart"/>
            <op id="ip-s" name="start" interval="0"><meta_attributes id="ip-sm"><nvpair id="ip-sm1" name="role" value="slave"/></meta_attributes></op>
          </operations>
          <utilization id="ip-u"><nvpair id="ip-u1" name="cpu" value="1"/></utilization>
        </primitive>
        <primitive id="ip2" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id-ref="ip-p"/>
          <operations id-ref="ip-ops"/>
        </primitive>
      </group>
      <master id="db-ms">
        <meta_attributes id="db-m">
          <nvpair id="db-m1" name="master-max" value="2"/>
          <nvpair id="db-m2" name="master-node-max" value="1"/>
          <nvpair id="db-m3" name="target-role" value="Slave"/>
        </meta_attributes>
        <primitive id="db" template="tmpl"/>
      </master>
      <primitive id="dev" class="stonith" type="fence_xvm"/>
      <bundle id="box">
        <podman image="img" replicas="3" masters="1" options=""/>
        <network control-port="9999" add-host="true"><port-mapping id="box-80" port="80" internal-port="8080"/></network>
        <storage><storage-mapping id="box-srv" source-dir="/srv/box" target-dir="/srv" options="rw"/></storage>
        <primitive id="app" class="ocf" provider="x" type="app"/>
      </bundle>
      <primitive id="dev2" class="stonith" type="fence_ipmilan"/>
      <template id="tmpl" class="ocf" provider="x" type="db"/>
    </resources>
    <constraints>
      <rsc_location id="l1" rsc="ip" node="alpha" score="INFINITY" resource-discovery="never"/>
      <rsc_location id="l2" rsc-pattern="^d">
        <rule id="l2-r" score-attribute="weight" boolean-op="or" role="Master">
          <expression id="l2-e" attribute="#uname" operation="eq" value="alpha"/>
          <rule id="l2-n"><date_expression id="l2-d" operation="in_range" start="2020-01-01"><duration id="l2-dd" months="1"/></date_expression></rule>
        </rule>
      </rsc_location>
      <rsc_location id="l3" rsc="tmpl" node="alpha" score="10">
        <lifetime><rule id="l3-r"><date_expression id="l3-d" operation="lt" end="2030-01-01"/></rule></lifetime>
      </rsc_location>
      <rsc_colocation id="c1" rsc="web" with-rsc="db-ms" with-rsc-role="Master" score="INFINITY" influence="false"/>
      <rsc_order id="o1" first="db-ms" first-action="promote" then="net" kind="Optional" symmetrical="false"/>
      <rsc_order id="o2"><resource_set id="o2-s" sequential="true" action="start"><resource_ref id="web"/><resource_ref id="ip"/></resource_set><resource_set id-ref="o2-s"/></rsc_order>
      <rsc_ticket id="t1" ticket="site" rsc="db-ms" rsc-role="Master" loss-policy="fence"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rd"><rule id="rd-r"><date_expression id="rd-d" operation="date_spec"><date_spec id="rd-ds" hours="9-16"/></date_expression>
        <rsc_expression id="rd-x" class="ocf"/></rule><nvpair id="rd-1" name="resource-stickiness" value="1"/></meta_attributes>
    </rsc_defaults>
    <op_defaults>
      <meta_attributes id="od"><rule id="od-r"><op_expression id="od-x" name="monitor" interval="10s"/></rule><nvpair id="od-1" name="timeout" value="9s"/></meta_attributes>
    </op_defaults>
    <fencing-topology><fencing-level id="fl" target="alpha" index="1" devices="dev,dev2"/></fencing-topology>
    <tags><tag id="net"><obj_ref id="ip"/><obj_ref id="ip2"/></tag></tags>
    <alerts>
      <alert id="al" path="/bin/alert"><select><select_nodes/><select_attributes><attribute id="al-a" name="pingd"/></select_attributes></select>
        <recipient id="al-r" value="me"/></alert>
    </alerts>
    <acls>
      <acl_role id="reader"><acl_permission id="reader-1" kind="read" xpath="/cib"/></acl_role>
      <acl_target id="joe"><role id="reader"/></acl_target>
    </acls>
  </configuration>
  <status>
    <node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member" crm-debug-origin="x">
      <transient_attributes id="1"><instance_attributes id="st-1"><nvpair id="st-1-1" name="probe_complete" value="true"/></instance_attributes></transient_attributes>
      <lrm id="1"><lrm_resources>
        <lrm_resource id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
          <lrm_rsc_op id="ip_last_0" operation_key="ip_start_0" operation="start" interval="0" call-id="12" rc-code="0" op-status="0" transition-key="1:2:0:x" last-rc-change="1499999999" op-digest="d"/>
          <lrm_rsc_op id="ip_monitor_10000" operation="monitor" interval="10000" odd="1"/>
        </lrm_resource>
      </lrm_resources></lrm>
    </node_state>
    <tickets><ticket_state id="site" granted="true" last-granted="17"/></tickets>
  </status>
</cib>

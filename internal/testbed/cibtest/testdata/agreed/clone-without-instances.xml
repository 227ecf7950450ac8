<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1" >
<configuration>
<crm_config><cluster_property_set id="b9">
<nvpair id="v10" name="stonith-enabled" value="false"/></cluster_property_set>
</crm_config>
<nodes>
<node id="1" uname="n1"></node>
<node id="2" uname="n2"></node>
</nodes>
<resources>
<clone id="k"><meta_attributes id="b7">
<nvpair id="v8" name="clone-max" value="0"/></meta_attributes>
<primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
</primitive>
</clone>
</resources>
<constraints>
</constraints>
</configuration>
<status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="b11"></instance_attributes>
</transient_attributes>
<lrm id="1">
<lrm_resources>
<lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
<lrm_rsc_op id="a_monitor_10000" operation_key="a_monitor_10000" operation="monitor" crm_feature_set="3.16.1" transition-key="2:2:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;2:2:0:0abcdef0-1234-5678-9abc-def012345678" call-id="2" rc-code="0" op-status="0" interval="10000" last-rc-change="1782863000" op-digest="4811cef7f7f94e3a35a70be7916cb2fd"/>
</lrm_resource>
</lrm_resources>
</lrm>
</node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="2"><instance_attributes id="b12"></instance_attributes>
</transient_attributes>
<lrm id="2">
<lrm_resources>
</lrm_resources>
</lrm>
</node_state>
</status></cib>

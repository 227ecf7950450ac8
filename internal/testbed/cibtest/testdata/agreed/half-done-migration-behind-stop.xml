<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" crm_feature_set="3.16.1" have-quorum="1" dc-uuid="1" >
<configuration>
<crm_config><cluster_property_set id="b15">
<nvpair id="v16" name="stonith-enabled" value="false"/></cluster_property_set>
</crm_config>
<nodes>
<node id="1" uname="n1"></node>
<node id="2" uname="n2"></node>
<node id="3" uname="n3"></node>
<node id="4" uname="n4"></node>
</nodes>
<resources>
<primitive id="p1" class="ocf" provider="pacemaker" type="Dummy">
</primitive>
<primitive id="p2" class="ocf" provider="pacemaker" type="Dummy">
</primitive>
<primitive id="p3" class="ocf" provider="pacemaker" type="Dummy">
</primitive>
<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="b13">
<nvpair id="v14" name="allow-migrate" value="true"/></meta_attributes>
</primitive>
</resources>
<constraints>
<rsc_location id="l1" rsc="a" node="n1" score="-INFINITY"/>
<rsc_location id="l4" rsc="a" node="n4" score="-INFINITY"/>
<rsc_location id="p11" rsc="p1" node="n1" score="100"/>
<rsc_location id="p22" rsc="p2" node="n2" score="100"/>
<rsc_location id="p33" rsc="p3" node="n3" score="100"/>
</constraints>
</configuration>
<status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="b17"></instance_attributes>
</transient_attributes>
<lrm id="1">
<lrm_resources>
<lrm_resource id="p1" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="p1_last_0" operation_key="p1_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
<lrm_resource id="p2" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="p2_last_0" operation_key="p2_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="11:11:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;11:11:7:0abcdef0-1234-5678-9abc-def012345678" call-id="11" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
<lrm_resource id="p3" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="p3_last_0" operation_key="p3_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="12:12:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;12:12:7:0abcdef0-1234-5678-9abc-def012345678" call-id="12" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
<lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="a_last_0" operation_key="a_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="5:5:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;5:5:7:0abcdef0-1234-5678-9abc-def012345678" call-id="5" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
</lrm_resources>
</lrm>
</node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="2"><instance_attributes id="b18"></instance_attributes>
</transient_attributes>
<lrm id="2">
<lrm_resources>
<lrm_resource id="p2" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="p2_last_0" operation_key="p2_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
<lrm_resource id="p1" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="p1_last_0" operation_key="p1_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="11:11:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;11:11:7:0abcdef0-1234-5678-9abc-def012345678" call-id="11" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
<lrm_resource id="p3" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="p3_last_0" operation_key="p3_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="12:12:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;12:12:7:0abcdef0-1234-5678-9abc-def012345678" call-id="12" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
<lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="a_last_0" operation_key="a_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="7:7:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;7:7:7:0abcdef0-1234-5678-9abc-def012345678" call-id="7" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
</lrm_resources>
</lrm>
</node_state>
<node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="3"><instance_attributes id="b19"></instance_attributes>
</transient_attributes>
<lrm id="3">
<lrm_resources>
<lrm_resource id="p3" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="p3_last_0" operation_key="p3_start_0" operation="start" crm_feature_set="3.16.1" transition-key="1:1:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;1:1:0:0abcdef0-1234-5678-9abc-def012345678" call-id="1" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
<lrm_resource id="p1" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="p1_last_0" operation_key="p1_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="11:11:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;11:11:7:0abcdef0-1234-5678-9abc-def012345678" call-id="11" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
<lrm_resource id="p2" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="p2_last_0" operation_key="p2_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="12:12:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;12:12:7:0abcdef0-1234-5678-9abc-def012345678" call-id="12" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
<lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="a_last_0" operation_key="a_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="20:20:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;20:20:7:0abcdef0-1234-5678-9abc-def012345678" call-id="20" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
<lrm_rsc_op id="a_last_0" operation_key="a_migrate_to_0" operation="migrate_to" crm_feature_set="3.16.1" transition-key="21:21:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;21:21:0:0abcdef0-1234-5678-9abc-def012345678" call-id="21" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" migrate_source="n3" migrate_target="n1"/>
<lrm_rsc_op id="a_last_0" operation_key="a_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="22:22:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;22:22:0:0abcdef0-1234-5678-9abc-def012345678" call-id="22" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000"/>
</lrm_resource>
</lrm_resources>
</lrm>
</node_state>
<node_state id="4" uname="n4" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="4"><instance_attributes id="b20"></instance_attributes>
</transient_attributes>
<lrm id="4">
<lrm_resources>
<lrm_resource id="p1" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="p1_last_0" operation_key="p1_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="11:11:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;11:11:7:0abcdef0-1234-5678-9abc-def012345678" call-id="11" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
<lrm_resource id="p2" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="p2_last_0" operation_key="p2_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="12:12:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;12:12:7:0abcdef0-1234-5678-9abc-def012345678" call-id="12" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
<lrm_resource id="p3" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="p3_last_0" operation_key="p3_monitor_0" operation="monitor" crm_feature_set="3.16.1" transition-key="13:13:7:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:7;13:13:7:0abcdef0-1234-5678-9abc-def012345678" call-id="13" rc-code="7" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
<lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy">
<lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" crm_feature_set="3.16.1" transition-key="5:5:0:0abcdef0-1234-5678-9abc-def012345678" transition-magic="0:0;5:5:0:0abcdef0-1234-5678-9abc-def012345678" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1782863000" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
</lrm_resource>
</lrm_resources>
</lrm>
</node_state>
</status></cib>

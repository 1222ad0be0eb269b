using ActorBroker.Cluster;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Messages;
using ActorBroker.Sessions.Handlers.AccessControl;
using ActorBroker.Sessions.Handlers.Configs;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Authorization;

/// <summary>Describes the requests that are audited even when they are allowed.</summary>
/// <remarks>Each changed resource gets one entry, and each name is truncated separately, so long or numerous names cannot hide a
/// change.</remarks>
internal static class AuditedChanges
{
    /// <summary>Covers the longest topic and user names.</summary>
    private const int LengthMax = 255;

    /// <param name="autoCreate">Whether Metadata requests create topics.</param>
    /// <returns>A lazy sequence, or null if the request is not audited.</returns>
    public static IEnumerable<string>? Of(IRequest request, ClusterImage image, bool autoCreate) => request switch
    {
        MetadataRequest { AllowAutoTopicCreation: true, Topics: { } topics } when autoCreate => topics
            .Where(
                topic => topic is { Name: { } name } && topic.TopicId == Guid.Empty && image.Topic(name) is null
                    && TopicNames.Validate(name) is null && !TopicNames.IsInternal(name))
            .Select(topic => $"{topic.Name}: created by asking for it"),
        CreateTopicsRequest body => body.Topics.SelectMany(
            topic => topic.Configs.Select(config => Setting(topic.Name, config.Name, config.Value)).Prepend(Truncate(topic.Name))),
        DeleteTopicsRequest body => body.TopicNames.Concat(
            body.Topics.Select(topic => image.Topic(topic.TopicId)?.Name ?? topic.Name ?? $"{topic.TopicId}")).Select(Truncate),
        CreatePartitionsRequest body => body.Topics.Select(topic => $"{Truncate(topic.Name)}: {topic.Count} partitions"),
        DeleteRecordsRequest { Repair: >= 0 } body => body.Topics.SelectMany(
            topic => topic.Partitions,
            (topic, each) => $"{Truncate(topic.Name)}-{each.PartitionIndex}: {(body.Repair > 0 ? "accept the loss of" : "repair")} damage"),
        DeleteRecordsRequest { Erase: { } erase } body => body.Topics.SelectMany(topic => topic.Partitions, (topic, each) =>
            $"{Truncate(topic.Name)}-{each.PartitionIndex}: erase {MessageFormat.Count(erase.Keys.Count, "key")}"
            + (erase.Records.Count > 0 ? $" and {MessageFormat.Count(erase.Records.Count, "record")}" : "")),
        DeleteRecordsRequest { CheckErasure: null } body => body.Topics.SelectMany(
            topic => topic.Partitions, (topic, each) => $"{Truncate(topic.Name)}-{each.PartitionIndex}: before offset {each.Offset}"),
        AlterConfigsRequest body => body.Resources.SelectMany(Replaced),
        IncrementalAlterConfigsRequest body => body.Resources.SelectMany(resource => resource.Configs, (resource, config) =>
            Setting(
                SubjectOf(resource.ResourceType, resource.ResourceName), config.Name, config.Value,
                (SettingOperation)config.ConfigOperation)),
        DeleteGroupsRequest body => body.GroupsNames.Select(Truncate),
        OffsetDeleteRequest body => body.Topics.Select(topic => $"{Truncate(body.GroupId)}: positions in {Truncate(topic.Name)}"),
        AlterShareGroupOffsetsRequest body =>
            body.Topics.Select(topic => $"{Truncate(body.GroupId)}: offsets in {Truncate(topic.TopicName)}"),
        DeleteShareGroupOffsetsRequest body =>
            body.Topics.Select(topic => $"{Truncate(body.GroupId)}: offsets in {Truncate(topic.TopicName)}"),
        WriteTxnMarkersRequest body => body.Markers.SelectMany(
            marker => marker.Topics, (marker, topic) => $"{Truncate(topic.Name)}: the transaction of producer {marker.ProducerId}"),
        ElectLeadersRequest body => (body.TopicPartitions?.Select(topic => Truncate(topic.Topic)) ?? ["all topics"])
            .Select(topic => $"{topic}: {(body.ElectionType == 0 ? "preferred" : "unclean")}"),
        AlterPartitionReassignmentsRequest body =>
            body.Topics.Select(topic => $"{Truncate(topic.Name)}: {MessageFormat.Count(topic.Partitions.Count, "partition")}"),
        StartScrubRequest body => [$"scrub {Truncate(body.Topic ?? "all topics")}"],
        CancelScrubsRequest => ["cancel all scrubs"],
        RebalanceClusterRequest { IsDryRun: false } => ["rebalance by load"],
        OpenTrashEntryRequest body => [$"{Truncate(body.Topic)}: restore trash entry {Truncate(body.EntryId)}"],
        PurgeTrashEntryRequest body => [$"{Truncate(body.Topic)}: purge trash entry {Truncate(body.EntryId)}"],
        UndeleteTopicRequest body =>
            [$"{Truncate(body.Topic)}: undelete trash entry {Truncate(body.EntryId)}{(body.AcceptsLoss ? ", also if data is lost" : "")}"],
        AcceptAlarmRequest body => [$"{Truncate(body.Topic)}: accept alarm {Truncate(body.EntryId)}"],
        WriteTableFileRequest { IsLast: true } body => [$"{Truncate(body.Topic)}: restore table file {Truncate(body.Name)}"],
        UpdateFeaturesRequest { ValidateOnly: false } body =>
            body.FeatureUpdates.Select(update => $"finalize {Truncate(update.Feature)} = {update.MaxVersionLevel}"),
        UnregisterBrokerRequest body => [$"node {body.BrokerId}{(body.MayLoseData ? ", also if data is lost" : "")}"],
        AlterClientQuotasRequest body => body.Entries.SelectMany(entry => entry.Ops, (entry, limit) =>
            string.Join(
                ' ', entry.Entity.Take(3)
                    .Select(component => $"{Truncate(component.EntityType)} {Truncate(component.EntityName ?? "(default)")}"))
                + $": {Truncate(limit.Key)}{(limit.Remove ? " removed" : $" = {limit.Value}")}"),
        AlterUserScramCredentialsRequest body =>
            body.Deletions.Select(each => $"{Truncate(each.Name)}: no password for {(ScramMechanism)each.Mechanism}")
            .Concat(body.Upsertions.Select(each => $"{Truncate(each.Name)}: a new password for {(ScramMechanism)each.Mechanism}")),
        DescribeUserScramCredentialsRequest { IncludeVerifiers: true } => ["export of password verifiers"],
        CreateAclsRequest body => body.Creations.Select(CreateAclsHandler.RuleOf).Select(Rule),
        DeleteAclsRequest body =>
            image.Access.Rules.Where(rule => body.Filters.Exists(filter => AclFilter.Of(filter).Matches(rule))).Select(Rule),
        _ => null,
    };

    private static IEnumerable<string> Replaced(AlterConfigsRequest.AlterConfigsResource resource)
    {
        var subject = SubjectOf(resource.ResourceType, resource.ResourceName);
        return resource.Configs.Select(config => Setting(subject, config.Name, config.Value))
            .Prepend($"{subject}: all settings are replaced");
    }

    private static string Rule(AccessRule rule) =>
        (rule with { Principal = Truncate(rule.Principal), Host = Truncate(rule.Host), Name = Truncate(rule.Name) }).ToString();

    private static string SubjectOf(sbyte resource, string name) =>
        resource != NodeConfigs.Resource ? Truncate(name) : name.Length == 0 ? "all nodes" : $"node {Truncate(name)}";

    /// <summary>Omits the values of unknown settings, which may be secrets. No known setting is secret.</summary>
    private static string Setting(string subject, string name, string? value, SettingOperation operation = SettingOperation.Set)
    {
        var isKnown = TopicSetting.All.ContainsKey(name) || name == NodeConfigs.Drain || NodeConfigs.RateOf(name) is not null
            || NodeConfigs.DefaultOf(name) is not null
            || GroupConfigs.AllNames.Contains(name);
        var change = !isKnown ? "" : operation switch
        {
            SettingOperation.Delete => " reset",
            SettingOperation.Append => $" += {value}",
            SettingOperation.Subtract => $" -= {value}",
            _ => $" = {value}",
        };
        return $"{Truncate(subject)}: {Truncate(name)}{Truncate(change)}";
    }

    private static string Truncate(string text) => MessageFormat.Shorten(text, LengthMax);
}

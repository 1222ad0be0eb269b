using System.Text.Json.Nodes;
using ActorBroker.Administration;
using ActorBroker.Messages;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Records;
using static ActorBroker.Messages.AccessOperation;

namespace ActorBroker.WebConsole.Api;

/// <summary>The routes of the JSON API. Each needs the same permissions as the equivalent Kafka request.</summary>
internal static class RouteTable
{
    public const string Root = "/api/v1/";
    public const string Get = "GET", Post = "POST", Put = "PUT", Patch = "PATCH", Remove = "DELETE";

    public static readonly IReadOnlyList<Route> All =
    [
        new Route("OpenApi", Get, "openapi.json", "This description.") { IsPublic = true }.Returns(_ => Description!.Value),
        new Route("DescribeSignOn", Get, "login", "The ways to log in besides a password.") { IsPublic = true }
            .Returns(SessionApi.DescribeSignOnAsync),
        new Route("LogIn", Post, "session", "Starts a console session and sets its cookie.") { IsPublic = true }
            .Returns<Credentials, SessionView>(SessionApi.LogInAsync),
        new Route("LogOut", Remove, "session", "Ends the session of the cookie.") { IsPublic = true }.WithHandler(SessionApi.LogOutAsync),
        new Route("DescribeSession", Get, "session", "The current user and the responding node.").Returns(SessionApi.DescribeAsync),
        new Route("DescribeOverview", Get, "overview", "Problems, rates, highest lags and nodes.").Returns(OverviewApi.DescribeAsync),
        new Route("DescribeHealth", Get, "health", "The findings of actorbroker doctor.").Returns(HealthApi.DescribeAsync),

        new Route("ListTopics", Get, "topics", "Topics, with their sizes and rates.") { Query = TopicsApi.ListQuery }.Returns(
            TopicsApi.ListAsync),
        new Route("DescribeTopic", Get, "topics/{topic}", "A topic, and its rates over time.", OnTopic(Describe))
            .Returns(TopicsApi.DescribeAsync),
        new Route("CreateTopics", Post, "topics/{topic}", "Creates a topic.", OnTopic(Create) with { OrOnCluster = true })
            .WithHandler<TopicToCreate>(TopicsApi.CreateAsync).AsChange(),
        new Route("DeleteTopics", Remove, "topics/{topic}", "Deletes a topic and its records.", OnTopic(Delete))
            .WithHandler(TopicsApi.DeleteAsync)
            .AsChange(),
        new Route(
            "ListPartitions", Get, "topics/{topic}/partitions", "Partitions, their replicas and offsets.",
            OnTopic(Describe)) { Query = ApiCall.Paging[1..] }
            .Returns(TopicsApi.PartitionsAsync),
        new Route("CreatePartitions", Post, "topics/{topic}/partitions", "Adds partitions. This remaps keys.", OnTopic(Alter))
            .WithHandler<PartitionCount>(TopicsApi.AddPartitionsAsync).AsChange(),
        new Route("DescribeConfigs", Get, "topics/{topic}/settings", "Settings and their sources.", OnTopic(DescribeConfigs))
            .Returns(TopicsApi.SettingsAsync),
        new Route("AlterConfigs", Patch, "topics/{topic}/settings", "Changes settings; null restores the default.", OnTopic(AlterConfigs))
            .WithHandler<Dictionary<string, string?>>(TopicsApi.ChangeAsync).AsChange(),
        new Route("PlanConfigs", Post, "topics/{topic}/settings/plan", "Says what a change of settings would remove (dry run).",
            OnTopic(AlterConfigs), OnTopic(Describe))
            .Returns<Dictionary<string, string?>, SettingsEffect>(TopicsApi.PlanChangeAsync),
        new Route("DescribeTable", Get, "topics/{topic}/table", "The topic's Iceberg table.", OnTopic(Read))
            .Returns(TablesApi.DescribeAsync),

        new Route(
            "SearchRecords", Post, "topics/{topic}/search", "Finds committed records in all partitions, with a limit on work.",
            OnTopic(Read))
            .Streams<SearchQuery, SearchLine>(RecordsApi.SearchAsync),
        new Route(
            "ReadRecord", Get, "topics/{topic}/partitions/{partition}/records/{offset}", "One record, with more of its content.",
            OnTopic(Read))
        {
            Query = RecordsApi.ReadQuery,
        }.Returns(RecordsApi.ReadAsync),
        new Route("DownloadRecord", Get, "topics/{topic}/partitions/{partition}/records/{offset}/raw", "The stored bytes.", OnTopic(Read))
            .Returns(RecordsApi.DownloadAsync),
        new Route("ReadKey", Get, "topics/{topic}/key", "A key's version and its newest records. Needs key.index=true.", OnTopic(Read))
        {
            Query = KeysApi.Query,
        }.Returns(KeysApi.ReadAsync),
        new Route("Produce", Post, "topics/{topic}/records", "Writes a record.", OnTopic(Write))
            .Returns<NewRecord, RecordPlace>(RecordsApi.ProduceAsync).AsChange(),
        new Route("CopyRecords", Post, "topics/{topic}/copy/{target}", "Copies search results to another topic, oldest first.",
            OnTopic(Read), OnTopic(Write, "target"))
            .Streams<SearchQuery, SearchLine>(RecordsApi.CopyAsync).AsChange(),

        new Route("ListGroups", Get, "groups", "Consumer groups, the worst lag first.") { Query = GroupsApi.ListQuery }.Returns(
            GroupsApi.ListAsync),
        new Route(
            "DescribeGroup", Get, "groups/{group}", "A group's members, and its lags over time.",
            OnGroup(Describe)) { Query = ApiCall.Paging }.Returns(GroupsApi.DescribeAsync),
        new Route("DeleteGroups", Remove, "groups/{group}", "Deletes a group that has no members.", OnGroup(Delete))
            .WithHandler(GroupsApi.DeleteAsync).AsChange(),
        new Route("PlanOffsets", Post, "groups/{group}/offsets/{topic}/plan", "Previews an offset reset (dry run).",
            OnGroup(Describe), OnTopic(Describe))
            .Returns<ResetRequest, ResetPlan>(OffsetsApi.PlanAsync),
        new Route(
            "ResetOffsets", Put, "groups/{group}/offsets/{topic}", "Sets offsets, by partition, of a group that has no members.",
            OnGroup(Read), OnTopic(Read))
            .WithHandler<Dictionary<int, long>>(OffsetsApi.SetAsync).AsChange(),

        new Route("ListDeadLetterTopics", Get, "dead-letters", "Topics with dead letters.").Returns(DeadLettersApi.ListAsync),
        new Route(
            "ListDeadLetters", Get, "dead-letters/{topic}", "Dead letters, with counts by reason.",
            OnTopic(Read)) { Query = DeadLettersApi.Query }
            .Returns(DeadLettersApi.ReadAsync),
        new Route("ReadDeadLetter", Get, "dead-letters/{topic}/letters/{id}", "One dead letter, with its exception.", OnTopic(Read))
            .Returns(DeadLettersApi.ShowAsync),
        new Route(
            "ReplayDeadLetter", Post, "dead-letters/{topic}/letters/{id}/replay/{target}",
            "Replays a dead letter, as it is or with another value.", ToReplay())
            .WithHandler<DeadLetterEdit>(DeadLettersApi.ReplayOneAsync).AsChange(),
        new Route("ReplayDeadLetters", Post, "dead-letters/{topic}/replay/{target}", "Replays the pending dead letters.", ToReplay())
            .Returns<ReplayRequest, Replayed>(DeadLettersApi.ReplayAllAsync).AsChange(),

        new Route("ListStreams", Get, "streams", "Stream topologies.") { Query = ApiCall.Paging }.Returns(StreamsApi.ListAsync),
        new Route(
            "DescribeStream", Get, "streams/{name}", "A topology's parts, with rates between them.",
            OnTopic(Read, "name") with { Form = "{0}" + InternalNames.MembersSuffix })
            .Returns(StreamsApi.DescribeAsync),
        .. ConnectorRoutes.All,

        new Route("ListNodes", Get, "nodes", "Nodes, and partition reassignments in progress.", OnCluster(Describe))
            .Returns(NodesApi.ListAsync),
        new Route(
            "ListPlacement", Get, "placement", "Where the replicas and leaders of topics are.",
            OnCluster(Describe)) { Query = ApiCall.Paging }.Returns(NodesApi.PlacementAsync),
        new Route("DrainNode", Put, "nodes/{node}/drain", "Drains a node, or returns it to service.", OnCluster(AlterConfigs))
            .WithHandler<DrainRequest>(NodesApi.DrainAsync).AsChange(),
        new Route(
            "MovePartition", Put, "topics/{topic}/partitions/{partition}/replicas", "Starts reassigning a partition to these nodes.",
            OnCluster(Alter))
            .WithHandler<ReassignRequest>(NodesApi.ReassignAsync).AsChange(),
        new Route(
            "CancelMove", Remove, "topics/{topic}/partitions/{partition}/replicas",
            "Cancels a reassignment, and returns the partition to automatic placement.", OnCluster(Alter))
            .WithHandler(NodesApi.CancelReassignmentAsync).AsChange(),

        new Route("ListEvents", Get, "events", "Events and their causes, newest first.") { Query = EventsApi.Query }
            .Returns(EventsApi.ListAsync),
        new Route("ListLinks", Get, "links", "Cluster links and their topics' progress.") { Query = ApiCall.Paging }.Returns(
            LinksApi.ListAsync),

        new Route("DescribeLineage", Get, "lineage", "Who writes and reads each topic.").Returns(LineageApi.DescribeAsync),
        new Route("DescribeTopicLineage", Get, "lineage/{topic}", "All that is upstream and downstream of a topic.", OnTopic(Describe))
            .Returns(LineageApi.DescribeTopicAsync),

        new Route("ListSubjects", Get, "schemas", "Schema subjects.") { Query = SchemasApi.ListQuery }.Returns(SchemasApi.ListAsync),
        new Route("DescribeSubject", Get, "schemas/{subject}", "A version. Needs Describe on its topic.") { Query = SchemasApi.Query }
            .Returns(SchemasApi.DescribeAsync),
        new Route("CheckSchema", Post, "schemas/{subject}/check", "Checks compatibility. Needs Describe on the subject's topic.")
            .Returns<NewSchema, CompatibilityView>(SchemasApi.CheckAsync),
        new Route("RegisterSchema", Post, "schemas/{subject}", "Registers a version. Needs Write on the subject's topic.")
            .Returns<NewSchema, SchemaVersionView>(SchemasApi.RegisterAsync).AsChange(),

        new Route("ListUsers", Get, "users", "SCRAM users and super-users.", OnCluster(Describe)) { Query = ApiCall.Paging }
            .Returns(SecurityApi.ListUsersAsync),
        new Route("SetPassword", Put, "users/{user}", "Creates a user, or changes its password.", OnCluster(Alter))
            .WithHandler<NewPassword>(SecurityApi.SetPasswordAsync).AsChange(),
        new Route("DeleteUser", Remove, "users/{user}", "Deletes a user, but not its ACLs.", OnCluster(Alter))
            .WithHandler(SecurityApi.DeleteUserAsync).AsChange(),
        new Route("DescribeAcls", Get, "acls", "ACLs.", OnCluster(Describe)) { Query = ApiCall.Paging }.Returns(SecurityApi.ListAclsAsync),
        new Route("CreateAcls", Post, "acls", "Adds ACLs.", OnCluster(Alter)).WithHandler<Acl[]>(SecurityApi.CreateAclsAsync).AsChange(),
        new Route("DeleteAcls", Post, "acls/delete", "Deletes ACLs.", OnCluster(Alter)).WithHandler<Acl[]>(SecurityApi.DeleteAclsAsync)
            .AsChange(),
        new Route("ListTrash", Get, "trash", "Deleted topics, and data that was set aside.") { Query = TrashApi.ListQuery }
            .Returns(TrashApi.ListAsync),
        new Route(
            "RestoreTrash", Post, "trash/{entry}/restore", "Restores an entry as a topic, or continues to. Needs Read on the old topic.")
            .Returns<TrashRestoreRequest, TrashRestoreProgress>(TrashApi.RestoreAsync).AsChange(),
        new Route("PurgeTrash", Remove, "trash/{entry}", "Destroys an entry for good. Needs Delete on its topic.")
            .WithHandler(TrashApi.PurgeAsync).AsChange(),

        new Route("DescribeClientQuotas", Get, "quotas", "Client quotas.", OnCluster(DescribeConfigs)) { Query = ApiCall.Paging }
            .Returns(QuotasApi.ListAsync),
        new Route("AlterClientQuotas", Patch, "quotas", "Sets or removes an entity's quotas.", OnCluster(AlterConfigs))
            .WithHandler<Quota>(QuotasApi.AlterAsync).AsChange(),
    ];

    private static readonly Lazy<Task<JsonObject>> Description = new(() => OpenApi.DescribeAsync(All));

    public static RoutePermission OnTopic(AccessOperation operation, string name = "topic") => new(operation, ResourceKind.Topic, name);

    private static RoutePermission OnGroup(AccessOperation operation) => new(operation, ResourceKind.Group, "group");

    private static RoutePermission OnCluster(AccessOperation operation) => new(operation, ResourceKind.Cluster);

    private static RoutePermission[] ToReplay() =>
        [OnTopic(Read), OnTopic(Write, "target"), OnTopic(Write) with { Form = "{0}" + InternalNames.ReplayedSuffix }];
}

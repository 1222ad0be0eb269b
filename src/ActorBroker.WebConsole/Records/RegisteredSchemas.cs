using ActorBroker.Client;
using ActorBroker.Connect.Schemas;
using ActorBroker.Messages;
using ActorBroker.Registry.Codecs;
using ActorBroker.Sessions.Authorization;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Records;

/// <summary>The schema registry as one request sees it.</summary>
/// <param name="Snapshot">Null if the cluster has no registry, or it is unavailable.</param>
/// <param name="Failure">Why it is unavailable.</param>
internal sealed record RegisteredSchemas(SchemaSnapshot? Snapshot = null, string? Failure = null)
{
    public static readonly RegisteredSchemas None = new();
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(10);

    public static Func<AccessOperation, string?, bool> PermissionsOf(ApiCall call) => (operation, topic) =>
        call.Caller.HasPermission(
            topic is null ? RequiredPermission.OnCluster(operation) : new RequiredPermission(operation, ResourceKind.Topic, topic));

    public static async Task<RegisteredSchemas> ReadAsync(ApiCall call)
    {
        // The first request to the registry would create its topic.
        if (call.Image.Topic(SchemaRegistry.Topic) is null) return None;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(call.Ct);
        limit.CancelAfter(TimeLimit);
        try
        {
            return new(await SchemaSnapshot.ReadAsync(call.Services.Host.Registry(), PermissionsOf(call), limit.Token));
        }
        catch (Exception cause) when (cause is BrokerException or FormatException or OperationCanceledException)
        {
            var why = cause is OperationCanceledException ? $"no response within {TimeLimit.TotalSeconds} s." : cause.Message;
            return new(Failure: $"The schema registry is unavailable: {why}");
        }
    }

    /// <summary>Whether the tag names a schema that is, or may be, registered.</summary>
    public bool MayDescribe(in SchemaTag tag) =>
        tag.NamesSchema && (Snapshot is null ? Failure is not null : IdOf(tag) is { } id && Snapshot.Contains(id));

    /// <returns>Null for a GUID that the registry does not have.</returns>
    public int? IdOf(in SchemaTag tag) => tag.Id > 0 ? tag.Id : Snapshot?.IdOf(tag.Guid);
}

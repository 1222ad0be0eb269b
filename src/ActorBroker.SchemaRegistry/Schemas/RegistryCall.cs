using ActorBroker.Connect.Schemas;
using ActorBroker.Messages;

namespace ActorBroker.Registry.Schemas;

/// <summary>A request after routing: its parameters, and authorized access to the store.</summary>
/// <param name="parameter">The unescaped value of a route parameter, or null if the route does not have it.</param>
internal sealed class RegistryCall(SchemaStore store, RegistryRequest request, Func<string, string?> parameter, CancellationToken ct)
{
    private const int SubjectLengthMax = 500;

    public RegistryRequest Request => request;

    public CancellationToken Ct => ct;

    /// <summary>The subject, or null on a route for the whole registry.</summary>
    public string? Scope { get; } = parameter("subject");

    public string Subject => Scope!;

    public string Version => parameter("version")!;

    public string Id => parameter("id")!;

    public bool IsPermanent => request.Flag("permanent");

    /// <summary>Runs a query that checks the ACLs itself, or needs none.</summary>
    public async Task<object> ReadAsync(Func<RegistryQueries, object> query)
    {
        var mayParse = request.Method == "POST" || request.Query("format") is { Length: > 0 };
        return mayParse
            ? await store.ExamineAsync(state => query(new(state, request)), ct).ConfigureAwait(false)
            : query(new(await store.ReadAsync(ct).ConfigureAwait(false), request));
    }

    /// <summary>Runs a query that needs Describe on the route's subject.</summary>
    public Task<object> DescribeAsync(Func<RegistryQueries, object> query)
    {
        if (Scope is not null) request.Demand(AccessOperation.Describe, Scope);
        return ReadAsync(query);
    }

    public async Task<object> ChangeAsync(AccessOperation operation, Func<RegistryState, Decision> decide)
    {
        if (Scope is not null && (Scope.Length is 0 or > SubjectLengthMax || Scope.Any(char.IsControl)))
        {
            throw new RegistryException(
                RegistryError.InvalidSubject, $"'{Scope}' cannot be a subject. Use 1 to {SubjectLengthMax} printable characters.");
        }

        request.Demand(operation, Scope);
        string? audited = null;
        return (await store.ChangeAsync(Audited, ct).ConfigureAwait(false)).Response;

        // Audits the change before it is written, so that the audit log has it even if the client disconnects during the write.
        Decision Audited(RegistryState state)
        {
            var decision = decide(state);
            RegistryModes.Check(state, Scope, decision.Change);
            if (audited is null && decision.Change is { } change) request.Audit(audited = change.ToString(), null);
            return decision;
        }
    }
}

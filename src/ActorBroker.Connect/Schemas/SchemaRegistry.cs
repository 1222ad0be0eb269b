using ActorBroker.Client;
using ActorBroker.Connect.Schemas.Formats;
using Akka.Actor;
using static ActorBroker.Connect.Schemas.RegistryCommands;
using static ActorBroker.Messages.AccessOperation;

namespace ActorBroker.Connect.Schemas;

/// <summary>A schema registry with Confluent's REST interface, for the cluster of an actor system's <see cref="BrokerClient"/>. Any number of them can serve one cluster.</summary>
/// <remarks>Any thread. It ends with the system.</remarks>
public sealed class SchemaRegistry
{
    /// <summary>Where all is kept; made by the first request.</summary>
    public const string Topic = OwnNames.Schemas;

    private const int SubjectLettersMax = 500;
    private static readonly string[] Types = [JsonSchema.Type, ProtobufSchema.Type, AvroSchema.Type];
    private readonly SchemaStore _store;

    /// <param name="newId">Generates unique IDs; <see cref="Guid.NewGuid"/> by default.</param>
    public SchemaRegistry(ActorSystem system, Func<Guid>? newId = null) =>
        _store = new(BrokerClient.Get(system), system, newId ?? Guid.NewGuid);

    /// <summary>A registry for one request at a time. It starts no actors, so it can simply be dropped.</summary>
    internal SchemaRegistry(BrokerClient client) => _store = new(client, null, Guid.NewGuid);

    /// <summary>Refusals and failures are answers, too.</summary>
    /// <param name="ct">The time is up.</param>
    public async Task<RegistryAnswer> AnswerAsync(RegistryRequest request, CancellationToken ct)
    {
        try
        {
            var answer = await RouteAsync(request, ct).ConfigureAwait(false);
            return answer is string schema ? new(200, schema) : RegistryJson.Answer(answer);
        }
        catch (RegistryException cause)
        {
            return Refusal(cause.Error, cause.Message);
        }
        catch (BrokerException cause)
        {
            return Refusal(RegistryError.StoreFailed, $"The registry's client (actorbroker.client) cannot use the topic {Topic}: {cause.Message}");
        }
        catch (OperationCanceledException)
        {
            return Refusal(RegistryError.TimedOut, $"The request timed out: the registry is busy, or the topic {Topic} has no leader. A change may have been made. Try again.");
        }
    }

    /// <summary>What makes the data of a schema readable.</summary>
    /// <param name="allows">As <see cref="RegistryRequest.Allows"/>: the caller has to be allowed to describe a subject that has the schema.</param>
    /// <exception cref="FormatException">There is no such schema, or not for this caller, or the registry cannot be read; the message says which.</exception>
    public async Task<PayloadDecoder> FindDecoderAsync(int id, Func<Messages.AccessOperation, string?, bool> allows, CancellationToken ct)
    {
        var request = new RegistryRequest("GET", [], _ => null, default) { Allows = allows };
        try
        {
            return await _store.ExamineAsync(state => new RegistryQueries(state, request).Decoder($"{id}"), ct).ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is RegistryException or BrokerException)
        {
            throw new FormatException(cause.Message, cause);
        }
    }

    internal Task<RegistryState> ReadAsync(CancellationToken ct) => _store.ReadAsync(ct);

    private static RegistryAnswer Refusal(RegistryError error, string message) =>
        RegistryJson.Answer(new { error_code = (int)error, message }, (int)error < 1000 ? (int)error : (int)error / 100);

    private Task<object> RouteAsync(RegistryRequest request, CancellationToken ct)
    {
        var second = request.Path.ElementAtOrDefault(1);
        return (request.Method, request.Path) switch
        {
            ("GET", ["schemas"]) => AskAsync(null, queries => queries.Schemas()),
            ("GET", ["schemas", "types"]) => Task.FromResult<object>(Types),
            ("GET", ["schemas", "ids", var id]) => AskAsync(null, queries => queries.Schema(id)),
            ("GET", ["schemas", "ids", var id, "schema"]) => AskAsync(null, queries => queries.Schema(id).Schema),
            ("GET", ["schemas", "ids", var id, "subjects"]) => AskAsync(null, queries => queries.SubjectsWith(id)),
            ("GET", ["schemas", "ids", var id, "versions"]) => AskAsync(null, queries => queries.VersionsWith(id)),
            ("GET", ["subjects"]) => AskAsync(null, queries => queries.Subjects()),
            ("GET", ["subjects", var subject, "versions"]) => AskAsync(subject, queries => queries.Versions(subject)),
            ("GET", ["subjects", var subject, "versions", var version]) => AskAsync(subject, queries => queries.Version(subject, version)),
            ("GET", ["subjects", var subject, "versions", var version, "schema"]) => AskAsync(subject, queries => queries.Version(subject, version).Schema),
            ("GET", ["subjects", var subject, "versions", var version, "referencedby"]) => AskAsync(subject, queries => queries.ReferencedBy(subject, version)),
            ("POST", ["subjects", var subject]) => AskAsync(subject, queries => queries.LookUp(subject)),
            ("POST", ["subjects", var subject, "versions"]) => ChangeAsync(Write, subject, state => Register(state, request, subject, ct)),
            ("DELETE", ["subjects", var subject]) => ChangeAsync(Delete, subject, state => DeleteSubject(state, subject, request.Flag("permanent"))),
            ("DELETE", ["subjects", var subject, "versions", var version]) => ChangeAsync(Delete, subject, state => DeleteVersion(state, subject, version, request.Flag("permanent"))),
            ("POST", ["compatibility", "subjects", var subject, "versions"]) => AskAsync(subject, queries => queries.Test(subject, null, ct)),
            ("POST", ["compatibility", "subjects", var subject, "versions", var version]) => AskAsync(subject, queries => queries.Test(subject, version, ct)),
            ("GET", ["config"]) => AskAsync(null, queries => queries.Level(null)),
            ("GET", ["config", var subject]) => AskAsync(subject, queries => queries.Level(subject)),
            ("PUT", ["config"]) => ChangeAsync(AlterConfigs, null, state => SetLevel(state, request, null)),
            ("PUT", ["config", var subject]) => ChangeAsync(AlterConfigs, subject, state => SetLevel(state, request, subject)),
            ("DELETE", ["config"]) => ChangeAsync(AlterConfigs, null, state => DeleteLevel(state, null)),
            ("DELETE", ["config", var subject]) => ChangeAsync(AlterConfigs, subject, state => DeleteLevel(state, subject)),
            ("GET", ["mode"] or ["mode", _]) => AskAsync(null, queries => queries.Mode(second)),
            ("PUT", ["mode"] or ["mode", _]) => ChangeAsync(AlterConfigs, second, state => RegistryModes.Set(state, request, second)),
            ("DELETE", ["mode"] or ["mode", _]) => ChangeAsync(AlterConfigs, second, state => RegistryModes.Delete(state, second)),
            _ => throw new RegistryException(RegistryError.NoSuchRoute, $"This registry has no {request.Method} /{string.Join('/', request.Path)}."),
        };

        async Task<object> AskAsync(string? subject, Func<RegistryQueries, object> ask)
        {
            if (subject is not null) request.Demand(Describe, subject);
            var mayParse = request.Method == "POST" || request.Query("format") is { Length: > 0 };
            return mayParse
                ? await _store.ExamineAsync(state => ask(new(state, request)), ct).ConfigureAwait(false)
                : ask(new(await _store.ReadAsync(ct).ConfigureAwait(false), request));
        }

        async Task<object> ChangeAsync(Messages.AccessOperation operation, string? subject, Func<RegistryState, Decision> decide)
        {
            if (subject is not null && (subject.Length is 0 or > SubjectLettersMax || subject.Any(char.IsControl)))
            {
                throw new RegistryException(RegistryError.InvalidSubject, $"'{subject}' cannot be a subject. Use 1 to {SubjectLettersMax} printable characters.");
            }

            request.Demand(operation, subject);
            string? told = null;
            return (await _store.ChangeAsync(Audited, ct).ConfigureAwait(false)).Answer;

            // Before it is written: who hangs up early is taken down, too.
            Decision Audited(RegistryState state)
            {
                var decision = decide(state);
                RegistryModes.Check(state, subject, decision.Change);
                if (told is null && decision.Change is { } change) request.Audit(told = change.ToString(), null);
                return decision;
            }
        }
    }
}

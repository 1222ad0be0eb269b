using ActorBroker.Client;
using ActorBroker.Registry.Schemas;
using Akka.Actor;

namespace ActorBroker.Connect.Schemas;

/// <summary>A schema registry with Confluent's REST API, for the cluster of an actor system's <see cref="BrokerClient"/>. Any number of
/// instances can serve one cluster.</summary>
/// <remarks>Thread-safe. It stops with the actor system.</remarks>
public sealed class SchemaRegistry
{
    /// <summary>The topic that stores the registry. The first request creates it.</summary>
    public const string Topic = InternalNames.Schemas;

    private readonly SchemaStore _store;

    /// <param name="newId">Generates unique IDs; <see cref="Guid.NewGuid"/> by default.</param>
    public SchemaRegistry(ActorSystem system, Func<Guid>? newId = null) =>
        _store = new(BrokerClient.Get(system), system, newId ?? Guid.NewGuid);

    /// <summary>A registry for one request at a time. It starts no actors, so it can simply be dropped.</summary>
    internal SchemaRegistry(BrokerClient client) => _store = new(client, null, Guid.NewGuid);

    /// <summary>Serves a request. A refusal or failure is returned as an error response.</summary>
    /// <param name="ct">Cancelled at the request's timeout.</param>
    public Task<RegistryAnswer> AnswerAsync(RegistryRequest request, CancellationToken ct)
    {
        foreach (var route in RegistryRoute.All)
        {
            if (route.Match(request) is { } parameters) return ServeAsync(route, request, parameters.GetValueOrDefault, ct);
        }

        var line = $"{request.Method} /{string.Join('/', request.Path)}";
        return Task.FromResult(Refusal(RegistryError.NoSuchRoute, $"This registry has no {line}."));
    }

    /// <summary>Returns a decoder for payloads of a schema.</summary>
    /// <param name="allows">As <see cref="RegistryRequest.Allows"/>: a schema needs Describe on one of its subjects.</param>
    /// <exception cref="FormatException">The schema does not exist, the caller is not authorized, or the registry cannot be
    /// read.</exception>
    internal async Task<PayloadDecoder> FindDecoderAsync(int id, Func<Messages.AccessOperation, string?, bool> allows, CancellationToken ct)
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

    /// <summary>Serves a request whose route is known.</summary>
    internal async Task<RegistryAnswer> ServeAsync(
        RegistryRoute route, RegistryRequest request, Func<string, string?> parameter, CancellationToken ct)
    {
        try
        {
            var response = await route.ServeAsync(new(_store, request, parameter, ct)).ConfigureAwait(false);
            return response is string schema ? new(200, schema) : RegistryJson.Respond(response);
        }
        catch (RegistryException cause)
        {
            return Refusal(cause.Error, cause.Message);
        }
        catch (BrokerException cause)
        {
            return Refusal(
                RegistryError.StoreFailed, $"The registry's client (actorbroker.client) cannot use the topic {Topic}: {cause.Message}");
        }
        catch (OperationCanceledException)
        {
            return Refusal(
                RegistryError.TimedOut,
                $"The request timed out: the registry is busy, or the topic {Topic} has no leader. "
                + "A change may have been made. Try again.");
        }
    }

    private static RegistryAnswer Refusal(RegistryError error, string message) =>
        RegistryJson.Respond(new { error_code = (int)error, message }, (int)error < 1000 ? (int)error : (int)error / 100);
}

using System.Text;
using System.Text.Json.Serialization;
using ActorBroker.Connect.Schemas;
using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Codecs;

/// <summary>Sends the requests of Confluent's REST API that codecs need, to an in-process or HTTP registry.</summary>
/// <remarks>Methods throw <see cref="RegistryException"/>.</remarks>
internal sealed class RegistryClient(Func<RegistryRequest, CancellationToken, Task<RegistryAnswer>> send)
{
    private const int ReferencesMax = 100;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public async Task<int> RegisterAsync(string subject, SchemaText text, CancellationToken ct)
    {
        var body = RegistryJson.Write(new { schemaType = text.Type, schema = text.Schema });
        return (await SendAsync(new("POST", ["subjects", subject, "versions"], _ => null, body), ct)).Id;
    }

    /// <returns>Null if the registry does not have it.</returns>
    public async Task<(int Id, SchemaText Text)?> FindAsync(string[] path, bool withDeleted, CancellationToken ct)
    {
        try
        {
            var found = await SendAsync(new("GET", path, name => withDeleted && name == "deleted" ? "true" : null, default), ct);
            return (found.Id, new(found.SchemaType ?? AvroSchema.Type, found.Schema, found.References ?? []));
        }
        catch (RegistryException cause) when (cause.Error is >= RegistryError.SubjectNotFound and <= RegistryError.SchemaNotFound)
        {
            return null;
        }
    }

    /// <returns>0 if the registry does not have it.</returns>
    public async Task<int> FindIdAsync(Guid guid, CancellationToken ct) =>
        await GetAsync<Response[]>(["schemas", "guids", $"{guid}", "ids"], _ => null, ct) is [var first, ..] ? first.Id : 0;

    /// <returns>Null if the registry does not have it, or has no such route.</returns>
    public async Task<T?> GetAsync<T>(string[] path, Func<string, string?> query, CancellationToken ct)
        where T : class
    {
        try
        {
            return await SendAsync<T>(new("GET", path, query, default), ct);
        }
        catch (RegistryException cause) when (cause.Error is RegistryError.SchemaNotFound or RegistryError.NoSuchRoute)
        {
            return null;
        }
    }

    /// <summary>Returns a schema's transitive references, dependencies first.</summary>
    public async Task<List<Import>> ImportsAsync(SchemaText text, CancellationToken ct)
    {
        var (imports, names) = (new List<Import>(), new HashSet<string>());
        await FollowAsync(text);
        return imports;

        async Task FollowAsync(SchemaText from)
        {
            foreach (var (name, subject, version) in from.References.Where(reference => names.Add(reference.Name)))
            {
                if (names.Count > ReferencesMax) throw RegistryException.InvalidSchema($"it has more than {ReferencesMax} references.");
                var (_, target) = await FindAsync(["subjects", subject, "versions", $"{version}"], withDeleted: true, ct)
                    ?? throw RegistryException.InvalidSchema($"it refers to version {version} of subject '{subject}', which is missing.");
                await FollowAsync(target);
                imports.Add(new(name, target.Schema));
            }
        }
    }

    private Task<Response> SendAsync(RegistryRequest request, CancellationToken ct) => SendAsync<Response>(request, ct);

    private async Task<T> SendAsync<T>(RegistryRequest request, CancellationToken ct)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(Timeout);
        var (status, body) = await send(request, limit.Token);
        ct.ThrowIfCancellationRequested();
        var (json, what) = (Encoding.UTF8.GetBytes(body), $"The response (HTTP {status})");
        if (status == 200) return RegistryJson.Read<T>(json, what);
        var response = RegistryJson.Read<Response>(json, what);
        throw new RegistryException((RegistryError)response.Error, response.Message ?? $"HTTP {status}");
    }

    private sealed record Response(
        int Id = 0,
        string Schema = "",
        string? SchemaType = null,
        SchemaReference[]? References = null,
        [property: JsonPropertyName("error_code")] int Error = 0,
        string? Message = null);
}

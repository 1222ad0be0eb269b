using ActorBroker.Registry.Schemas;
using ActorBroker.Registry.Schemas.Formats;

namespace ActorBroker.Registry.Codecs;

/// <summary>Rebuilds a registry's state from what its REST API lists, for a client that may not read the registry's topic.</summary>
internal static class RegistryCopy
{
    private const int PageMax = 1000;

    /// <exception cref="RegistryException">The registry cannot be read.</exception>
    public static async Task<RegistryState> ReadAsync(RegistryClient registry, CancellationToken ct)
    {
        var live = (await ListAsync(registry, withDeleted: false, ct)).Select(each => (each.Subject, each.Version)).ToHashSet();
        var state = new RegistryState();
        foreach (var each in await ListAsync(registry, withDeleted: true, ct))
        {
            var isNew = !state.Tokens.ContainsKey(each.Id);
            var text = new SchemaText(each.SchemaType ?? AvroSchema.Type, each.Schema, each.References ?? []);
            if (isNew) state = state.After(RegistryState.TextKeyOf($"{state.History.Count}"), RegistryJson.Write(text));
            state = With(state, new VersionAdded(each.Subject, each.Version, each.Id));
            if (isNew && each.Guid is { } guid) SchemaGuids.Assign(state.Text(each.Id), guid);
            if (!live.Contains((each.Subject, each.Version))) state = With(state, new VersionsDeleted(each.Subject, [each.Version], false));
        }

        return state;
    }

    private static RegistryState With(RegistryState state, RegistryChange change) =>
        state.After(RegistryState.ChangeKey + state.History.Count, RegistryJson.Write(change with { Number = state.History.Count }));

    private static async Task<List<Listed>> ListAsync(RegistryClient registry, bool withDeleted, CancellationToken ct)
    {
        List<Listed> all = [];
        for (var limit = PageMax; limit > 0;)
        {
            try
            {
                var query = new Dictionary<string, string> { ["offset"] = $"{all.Count}", ["limit"] = $"{limit}" };
                if (withDeleted) query["deleted"] = "true";
                var page = await registry.GetAsync<Listed[]>(["schemas"], query.GetValueOrDefault, ct) ?? [];
                all.AddRange(page);
                if (page.Length != limit) break;
            }
            catch (RegistryException cause) when (cause.Error == RegistryError.BadRequest && limit > 1)
            {
                limit /= 2;    // the page is too large
            }
        }

        return all;
    }

    private sealed record Listed(
        string Subject, int Version, int Id, string Schema, string? SchemaType = null, SchemaReference[]? References = null,
        Guid? Guid = null);
}

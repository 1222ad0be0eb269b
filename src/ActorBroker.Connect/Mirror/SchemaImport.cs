using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Connect.Schemas;
using ActorBroker.Log;
using ActorBroker.Registry.Schemas;

namespace ActorBroker.Connect.Mirror;

/// <summary>Imports schemas, with their ids, from the topic in which Confluent's schema registry stores them.</summary>
/// <remarks>The registry of an ActorBroker source needs no import: its topic is linked like any other.</remarks>
internal sealed class SchemaImport(BrokerAdmin source, string topic, BrokerClient client)
{
    private static readonly string[] Unsupported =
        ["ruleSet", "metadata", "alias", "compatibilityGroup", "defaultRuleSet", "overrideRuleSet", "defaultMetadata", "overrideMetadata"];

    private readonly SchemaRegistry _registry = new(client);
    private readonly PartitionBatches _log = new(source, new(topic, 0));
    private readonly Dictionary<(string Subject, int Version), Entry> _versions = [];

    /// <summary>Status entries for features that the target registry does not support.</summary>
    private readonly Dictionary<string, string> _omitted = [];
    private bool _hasUnreadable;

    // Changes that are not yet applied to the target registry.
    private readonly HashSet<(string Subject, int Version)> _changed = [];
    private readonly List<Entry> _erased = [];
    private readonly Dictionary<string, string?> _levels = [];
    private Offset _next = Offset.Zero;

    /// <returns>Status entries: how far the topic is read, and what could not be imported.</returns>
    public async Task<Dictionary<string, string>> SyncAsync(CancellationToken ct)
    {
        Dictionary<string, string> status = [];
        try
        {
            if ((await source.ListTopicsAsync(withInternal: true, ct: ct)).Any(each => each.Name == topic))
            {
                await ReadAsync(ct);
                await ApplyAsync(status, ct);
                status[LinkEntries.Schemas.Name] = $"{_next}";
            }
        }
        catch (Exception failure) when (failure is BrokerException or ConnectorException or JsonException)
        {
            status[LinkEntries.Subjects["*"].Name] = $"{ClusterLink.NotCopied}{topic} at offset {_next}: {failure.Message}";
        }

        return status.Concat(_omitted.ExceptBy(status.Keys, entry => entry.Key)).ToDictionary();
    }

    private static Entry? Parse(byte[]? json) =>
        json is [_, ..] ? JsonSerializer.Deserialize<Entry>(json, JsonSerializerOptions.Web) : null;

    private async Task ReadAsync(CancellationToken ct)
    {
        _next = Offset.Max(_next, (await source.OffsetsAsync([_log.Partition], OffsetSpec.Earliest, ct: ct))[_log.Partition].Offset);
        while (await _log.ReadAsync(_next, Partitions.SliceBytes, ct: ct) is var slice && slice.Next > _next)
        {
            foreach (var record in Partitions.RecordsOf(slice, _log.Partition))
            {
                _next = record.Offset;
                try
                {
                    Apply(Parse(record.Key), record.Value);
                }
                catch (JsonException)
                {
                    if (!_hasUnreadable)
                    {
                        Omit($"record at offset {_next} of {topic}", "it is not a registry record; any further such ones are skipped too");
                    }

                    _hasUnreadable = true;
                }
            }

            _next = slice.Next;
        }
    }

    private void Apply(Entry? key, byte[]? json)
    {
        switch (key)
        {
            case { Subject: [':', '.', ..] qualified }:
                Omit($"context {qualified.Split(':')[1]}", "contexts are not supported, and their ids would collide");
                break;
            case { KeyType: "SCHEMA", Subject: { } subject } when Parse(json) is { } version:
                OmitUnsupported(subject, version);
                _versions[(subject, key.Version)] = version with { Subject = subject, Version = key.Version };
                _changed.Add((subject, key.Version));
                break;
            case { KeyType: "SCHEMA", Subject: { } subject } when _versions.TryGetValue((subject, key.Version), out var erased):
                Erase(erased);
                break;
            case { KeyType: "CLEAR_SUBJECT" } when json is not null:
                // Precedes an import at the source, which may reuse the ids of soft-deleted versions.
                _versions.Values.Where(each => each.Deleted && each.Subject == (key.Subject ?? each.Subject)).ToList().ForEach(Erase);
                break;
            case { KeyType: "DELETE_SUBJECT" } when Parse(json) is { } last:
                foreach (var name in _versions.Keys.Where(name => name.Subject == key.Subject && name.Version <= last.Version).ToList())
                {
                    _versions[name] = _versions[name] with { Deleted = true };
                    _changed.Add(name);
                }

                break;
            case { KeyType: "CONFIG" }:
                var config = Parse(json);
                _levels[key.Subject ?? ""] = config?.CompatibilityLevel;
                OmitUnsupported(key.Subject ?? "the registry", config);
                break;
            default:
                break;
        }
    }

    private void Erase(Entry version)
    {
        _versions.Remove(version.Name);
        _changed.Remove(version.Name);
        _erased.Add(version);
    }

    private void Omit(string what, string reason) => _omitted[LinkEntries.Subjects[what].Name] = ClusterLink.NotCopied + reason;

    private void OmitUnsupported(string subject, Entry? entry)
    {
        foreach (var (field, value) in entry?.Others ?? [])
        {
            if (Unsupported.Contains(field) && value.ValueKind != JsonValueKind.Null)
            {
                Omit($"{field} of {subject}", "the registry here does not support it");
            }
        }
    }

    private async Task ApplyAsync(Dictionary<string, string> status, CancellationToken ct)
    {
        foreach (var erased in _erased.ToList())
        {
            if (_versions.GetValueOrDefault(erased.Name)?.Id == erased.Id
                || CheckResponse(erased, await DeleteAsync(erased, isPermanent: true, ct)))
            {
                _erased.Remove(erased);
            }
        }

        // A schema has a higher id than those that it refers to, and is deleted before them.
        Stack<Entry> imported = [];
        foreach (var version in _changed.Select(name => _versions[name]).OrderBy(version => version.Id))
        {
            if (CheckResponse(version, await ImportAsync(version, ct)))
            {
                imported.Push(version);
            }
        }

        foreach (var version in imported)
        {
            if (!version.Deleted || CheckResponse(version, await DeleteAsync(version, isPermanent: false, ct)))
            {
                _changed.Remove(version.Name);
            }
        }

        foreach (var (subject, compatibility) in _levels.ToList())
        {
            string[] path = subject.Length == 0 ? ["config"] : ["config", subject];
            var response = await CallAsync(compatibility is null ? "DELETE" : "PUT", path, new { compatibility }, "", ct);
            if (CheckResponse(string.Join(' ', path), response.Status == 404 ? null : response))
            {
                _levels.Remove(subject);
            }
        }

        bool CheckResponse(object subject, RegistryAnswer? response)
        {
            if (response is { Status: not 200 })
            {
                status[LinkEntries.Subjects[$"{subject}"].Name] = ClusterLink.NotCopied + response.Body;
            }

            return response is null or { Status: 200 };
        }
    }

    /// <returns>Null if there was nothing to do.</returns>
    private async Task<RegistryAnswer?> ImportAsync(Entry version, CancellationToken ct)
    {
        string[] mode = ["mode", version.Subject!];
        RegistryAnswer? response = null;
        if (!await HasAsync(version, "deleted", ct))
        {
            var body = new { version.Id, version.Version, version.Schema, version.SchemaType, References = version.References ?? [] };
            response = await CallAsync("PUT", mode, new { mode = "IMPORT" }, "force", ct);
            response = response.Status == 200 ? await CallAsync("POST", version.Path[..^1], body, "", ct) : response;
        }

        // Reset the mode unconditionally: an earlier run may have stopped in the middle of an import.
        var reset = await CallAsync("DELETE", mode, null, "", ct);
        return reset.Status >= 500 ? reset : response;
    }

    private async Task<RegistryAnswer?> DeleteAsync(Entry version, bool isPermanent, CancellationToken ct)
    {
        var response = await HasAsync(version, "", ct) ? await CallAsync("DELETE", version.Path, null, "", ct) : null;
        return isPermanent && await HasAsync(version, "deleted", ct) ? await CallAsync("DELETE", version.Path, null, "permanent", ct)
            : response;
    }

    private async Task<bool> HasAsync(Entry version, string flag, CancellationToken ct)
    {
        var response = await CallAsync("GET", version.Path, null, flag, ct);
        return response.Status >= 500 ? throw new ConnectorException(response.Body)
            : response.Status == 200 && JsonSerializer.Deserialize<Entry>(response.Body, JsonSerializerOptions.Web)?.Id == version.Id;
    }

    private Task<RegistryAnswer> CallAsync(string method, string[] path, object? body, string flag, CancellationToken ct) =>
        _registry.AnswerAsync(new(method, path, name => name == flag ? "true" : null, RegistryJson.Write(body)), ct);

    /// <summary>The fields of the topic's keys and values that matter here.</summary>
    private sealed record Entry(
        string? KeyType, string? Subject, int Version, int Id, string? Schema, string? SchemaType, SchemaReference[]? References,
        bool Deleted, string? CompatibilityLevel)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Others { get; set; }

        internal (string, int) Name => (Subject!, Version);

        internal string[] Path => ["subjects", Subject!, "versions", $"{Version}"];

        public override string ToString() => $"{Id} ({Subject} version {Version})";
    }
}

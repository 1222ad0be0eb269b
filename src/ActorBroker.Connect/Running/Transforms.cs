using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using ActorBroker.Connect.Rows;
using ActorBroker.Log;

namespace ActorBroker.Connect.Running;

/// <summary>Filters and routes records by their original fields, and then applies the <see cref="FieldRules"/>.</summary>
/// <remarks>Transforms work on rows: a typed row, a JSON object, or <c>before</c> and <c>after</c> of a change.</remarks>
internal sealed class Transforms
{
    private readonly ConditionalWeakTable<DataType, RowProjection> _keys = [], _rows = [], _envelopes = [];
    private readonly FieldRules _rules;
    private readonly JsonProjection _json;
    private readonly RecordFilter? _filter;
    private readonly RouteTemplate? _route;
    private readonly Dictionary<string, RouteTemplate> _routes;

    public Transforms(ConnectorSettings settings)
    {
        _rules = new(settings);
        _json = new(_rules);
        _filter = settings.OptionalText(RecordFilter.Setting) is { } filter ? new(settings, filter) : null;
        _route = settings.OptionalText("route") is { } route ? new(route) : null;
        _routes = settings.Section("routes").ToDictionary(each => each.Key, each => new RouteTemplate(each.Value));
        string[] fields = [.. _route?.Fields ?? [], .. _routes.Values.SelectMany(each => each.Fields)];
        RoutesByField = fields.Length > 0;
        if (fields.FirstOrDefault(_rules.Masked.Contains) is { } masked)
        {
            throw settings.Wrong("mask", $"names {masked}, whose values a route would reveal: route by another field");
        }
    }

    public bool ChangesRows => !_rules.IsEmpty;

    public bool Filters => _filter is not null;

    public bool RoutesByField { get; }

    public bool ReadsRows => ChangesRows || Filters || RoutesByField;

    /// <summary>The target of a topic, or the topic itself if its route depends on a field.</summary>
    public string Route(string topic) => TemplateOf(topic) is { Fields: [] } route ? route.Fill(topic) : topic;

    /// <summary>Applies only the field rules, to plain JSON.</summary>
    /// <inheritdoc cref="Apply(ref TransformRecord)"/>
    public string? Apply(ref byte[]? key, ref byte[]? value, IReadOnlyList<RecordHeader>? headers = null)
    {
        if (!ChangesRows) return null;
        var record = new TransformRecord("", key, value, headers);
        var problem = Read(record, out var content) ?? Project(ref record, content);
        (key, value) = (record.Key, record.Value);
        return problem;
    }

    /// <returns>Why the record is a dead letter, or null.</returns>
    /// <exception cref="ConnectorException">The settings fit no record of this kind, such as a mask on a key field.</exception>
    public string? Apply(ref TransformRecord record)
    {
        var route = TemplateOf(record.Topic) is { Fields: [_, ..] } byField ? byField : null;
        var (topic, selects) = (Route(record.Topic), Filters || route is not null);
        object? content = null;
        var problem = selects || ChangesRows ? Read(record, out content) : null;
        if (selects && problem is null)
        {
            try
            {
                problem = Select(ref record, new RecordFields(record, content), route, ref topic);
            }
            catch (Exception cause) when (cause is FormatException or ArgumentException)
            {
                problem = "a JSON field that the filter or route reads is malformed, or has a name twice";
            }
        }

        record.Topic = topic;

        // A record that cannot be routed is masked too, because it becomes a dead letter.
        if (!ChangesRows || record.IsDropped || Project(ref record, content) is not { } clash) return problem;
        record.IsForAllRoutes = false;
        return clash;
    }

    /// <param name="content">A <see cref="TypedValue"/> of a row or a <see cref="JsonObject"/>; null for a tombstone.</param>
    private static string? Read(in TransformRecord record, out object? content)
    {
        var problem = "the value is not a row with fields";
        content = record.TypedValue switch
        {
            { Type.Kind: DataKind.Row } row => row,
            { Type.Kind: DataKind.Json } json => JsonText.ObjectOf(RowJson.ToBytes(json.Type, json.Value), out problem),
            null when record.Value is { } bytes => JsonText.ObjectOf(bytes, out problem),
            _ => null,
        };
        return content is not null || record is { TypedValue.Value: null } or { TypedValue: null, Value: null } ? null : problem;
    }

    private RouteTemplate? TemplateOf(string topic) => _routes.GetValueOrDefault(topic) ?? _route;

    private string? Select(ref TransformRecord record, RecordFields fields, RouteTemplate? route, ref string topic)
    {
        record.IsDropped = _filter?.Accepts(fields) == false;
        if (record.IsDropped || route is null) return null;
        record.IsForAllRoutes = fields.IsRemoval && !route.Fields.All(name => fields.TryGet(name, out _));
        return route.Fill(ref topic, name => fields.TryGet(name, out var text) ? text : null);
    }

    private string? Project(ref TransformRecord record, object? content)
    {
        var key = record.Key;
        var problem = record.TypedKey is null ? _json.ApplyToKey(ref key) : null;
        record.Key = key;
        if (record.TypedKey is { } typedKey) record.TypedKey = Project(typedKey, _keys, RowProjection.OfKey);
        if (content is TypedValue typed)
        {
            record.TypedValue = RowProjection.IsEnvelope(typed.Type, record.Headers)
                ? Project(typed, _envelopes, RowProjection.OfEnvelope)
                : Project(typed, _rows, RowProjection.OfRow);
        }
        else if (content is JsonObject whole)
        {
            JsonNode?[] rows = RowChange.IsEnvelope(whole, record.Headers) ? [whole["before"], whole["after"]] : [whole];
            foreach (var row in rows) problem = _json.ApplyToRow(row) ?? problem;
            record.Value = JsonText.BytesOf(whole);
            if (record.TypedValue is { } json) record.TypedValue = json with { Value = JsonText.TextOf(whole) };
        }

        return problem;
    }

    private TypedValue Project(
        TypedValue value, ConditionalWeakTable<DataType, RowProjection> cache, Func<DataType, FieldRules, RowProjection> compile)
    {
        var projection = cache.GetOrAdd(value.Type, compile, _rules);
        return new(projection.Type, projection.Convert(value.Value));
    }
}

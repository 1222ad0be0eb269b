using System.IO.Enumeration;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using ActorBroker.Log;
using ActorBroker.Registry.Rows;

namespace ActorBroker.Connect.Running;

/// <summary>Filters and routes records by their original fields, and then applies the <see cref="FieldRules"/>.</summary>
/// <remarks>Transforms work on rows: a typed row, a JSON object, or <c>before</c> and <c>after</c> of a change.</remarks>
internal sealed class Transforms
{
    private readonly ConditionalWeakTable<DataType, RowProjection> _keys = [], _rows = [], _envelopes = [];
    private readonly JsonProjection _json;
    private readonly RecordFilter? _filter;
    private readonly RouteTemplate? _route;
    private readonly Dictionary<string, RouteTemplate> _routes;

    public Transforms(ConnectorSettings settings)
    {
        Rules = new(settings);
        _json = new(Rules);
        _filter = settings.OptionalText(RecordFilter.Setting) is { } filter ? new(settings, filter) : null;
        _route = settings.OptionalText("route") is { } route ? new(route) : null;
        _routes = settings.Section("routes").ToDictionary(each => each.Key, each => new RouteTemplate(each.Value));
        string[] fields = [.. _route?.Fields ?? [], .. _routes.Values.SelectMany(each => each.Fields)];
        RoutesByField = fields.Length > 0;
        var moved = settings.Choice("moved-rows", "auto", "delete", "keep");
        (MovesRows, MovesKeyedRecords) = (moved != "keep" && (Filters || RoutesByField), moved == "delete");
        Names = NewNameCheck();
        if (fields.FirstOrDefault(Rules.MasksPath) is { } masked)
        {
            throw settings.Wrong("mask", $"names {masked}, whose values a route would reveal: route by another field");
        }
    }

    public FieldRules Rules { get; }

    /// <summary>Sees each record that <see cref="Apply(ref TransformRecord)"/> or <see cref="Observe"/> is given.</summary>
    public NameCheck Names { get; }

    public bool ChangesRows => !Rules.IsEmpty;

    public bool Filters => _filter is not null;

    public bool Routes => _route is not null || _routes.Count > 0;

    public bool RoutesByField { get; }

    /// <summary>Whether a row can leave its target because of a filter or a route, and is then to be deleted there.</summary>
    public bool MovesRows { get; }

    /// <summary>Whether any record with a key counts as a row. Otherwise only database changes and the records of a topic of rows do,
    /// because a filter on other records may select among a key's events.</summary>
    public bool MovesKeyedRecords { get; }

    public bool ReadsRows => ChangesRows || Filters || RoutesByField;

    public IReadOnlyCollection<string> FilterFields => _filter?.Fields ?? [];

    public IEnumerable<string> FilterFieldsOfRows => FilterFields.Except(["_op", "_topic"]);

    public string[] RouteFieldsOf(string topic) => TemplateOf(topic)?.Fields ?? [];

    /// <summary>Whether the filter or a route reads a column.</summary>
    public bool SelectsBy(string topic, string column) =>
        FilterFields.Concat(RouteFieldsOf(topic)).Any(path => RecordFields.IsIn(path, column));

    /// <summary>The target that a record would get; null if it would be dropped, or be a dead letter for lack of one.</summary>
    public string? TargetOf(in TransformRecord record)
    {
        try
        {
            return Read(record, out var content) is null ? TargetOf(record.Topic, new(record, content)) : null;
        }
        catch (Exception cause) when (cause is FormatException or ArgumentException)
        {
            return null;
        }
    }

    /// <summary>Whether the filter could accept such a record with other values in its row.</summary>
    public bool AcceptsKey(in TransformRecord record) =>
        Read(record, out var content) is null && _filter?.Accepts(new RecordFields(record, content).KeyOnly()) != false;

    /// <summary>The target of a topic, or the topic itself if its route depends on a field.</summary>
    public string Route(string topic) => TemplateOf(topic) is { Fields: [] } route ? route.Fill(topic) : topic;

    /// <summary>The topics that <see cref="Route"/> gives this target, as far as its name and the settings tell.</summary>
    public IEnumerable<string> OriginsOf(string target)
    {
        var origin = Route("\0").Split('\0') is [var head, var tail] && target.Length > head.Length + tail.Length
            ? target[head.Length..^tail.Length]
            : target;
        return _routes.Keys.Append(origin).Distinct().Where(topic => Route(topic) == target);
    }

    /// <summary>Whether some record of a topic could get this target.</summary>
    public bool CanRoute(string topic, string target) =>
        FileSystemName.MatchesSimpleExpression(
            RouteFieldsOf(topic).Aggregate(
                RoutePatternOf(topic), (pattern, name) => pattern.Replace($"{{field:{name}}}", "*", StringComparison.Ordinal)),
            target, ignoreCase: false);

    /// <summary>Equal for topics whose records can have the same target.</summary>
    public string RoutePatternOf(string topic) => TemplateOf(topic)?.Fill(topic) ?? topic;

    /// <summary>Shows a record to <see cref="Names"/> without transforming it.</summary>
    public void Observe(in TransformRecord record)
    {
        if (Read(record, out var content) is null) Names.Observe(new RecordFields(record, content));
    }

    /// <summary>Checks the names against one file alone, because what matched in an earlier file may have been renamed in this
    /// one.</summary>
    /// <exception cref="ConnectorException">A name matches none of the fields.</exception>
    public void RequireNamesIn(string file, IEnumerable<RowField> fields)
    {
        var names = NewNameCheck();
        names.Observe(fields);
        if (names.Problem is { } problem) throw new ConnectorException($"{file}: {problem}");
    }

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
        var (topic, selects) = (Route(record.Topic), !record.IsRouted && (Filters || route is not null));
        object? content = null;
        var problem = selects || ChangesRows ? Read(record, out content) : null;
        if (Names.IsOpen && content is not null && problem is null) Names.Observe(new RecordFields(record, content));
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

        // A record that cannot be routed is masked too, because its old version may be deleted by its values.
        if (!ChangesRows || record is { IsDropped: true, Move: null }) return problem;

        // A key is enough to delete a row.
        if (record.IsDropped && (record.Key is not null || record.TypedKey is not null)) content = null;
        if (Project(ref record, content) is not { } clash) return problem;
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

    private NameCheck NewNameCheck() => new(Rules, FilterFieldsOfRows.Except(_filter?.OptionalFields ?? []));

    private RouteTemplate? TemplateOf(string topic) => _routes.GetValueOrDefault(topic) ?? _route;

    private string? Select(ref TransformRecord record, RecordFields fields, RouteTemplate? route, ref string topic)
    {
        record.IsDropped = _filter?.Accepts(fields) == false;
        var followsRow = record.IsRow && fields.FollowsRow && (fields.IsChange || record.IsOfRowTopic || MovesKeyedRecords);
        if (followsRow && !fields.IsRemoval && _filter?.FindUndecided(fields) is { } unchanged)
        {
            return $"the filter needs the field {unchanged}, which the update omits as unchanged: {SinkBatch.WholeRowsAdvice}";
        }

        string? problem = null;
        if (!record.IsDropped && route is not null)
        {
            record.IsForAllRoutes = fields.IsRemoval && !route.Fields.All(name => fields.TryGet(name, out _));
            problem = route.Fill(ref topic, fields.ValueOf);
        }

        if (followsRow && !record.IsForAllRoutes)
        {
            record.Move = MoveOf(record.Topic, fields, route, record.IsDropped || problem is not null ? null : topic);
        }

        return problem;
    }

    /// <param name="target">The record's target; null if it has none.</param>
    private RowMove? MoveOf(string topic, RecordFields fields, RouteTemplate? route, string? target)
    {
        // A condition on the key, the topic or the operation selects records, and says nothing about the row's earlier versions.
        if (target is null && _filter?.Accepts(fields.KeyOnly()) == false) return null;
        if (!fields.HasKey) return fields.Before() is { } before && TargetOf(topic, before) is var old && old != target ? new(old) : null;

        // The filter is not applied to the old row: a surplus delete is harmless, and removes a row that an earlier filter let in.
        var previous = route is null ? Route(topic) : route.NameFor(topic, (fields.Before() ?? fields.KeyOnly()).ValueOf);
        return previous is null ? RowMove.FromAny : previous == target ? null : new(previous);
    }

    private string? TargetOf(string topic, RecordFields fields) => _filter?.Accepts(fields) == false ? null
        : TemplateOf(topic) is { } route ? route.NameFor(topic, fields.ValueOf)
        : topic;

    private string? Project(ref TransformRecord record, object? content)
    {
        var key = record.Key;
        var problem = record.TypedKey is null ? _json.ApplyToKey(ref key) : null;
        record.Key = key;
        if (record.TypedKey is { } typedKey) record.TypedKey = Project(typedKey, _keys, RowProjection.OfKey);
        if (Infinities.AreListedIn(record.Headers)) record.Headers = Infinities.Project(record.Headers!, Rules);
        if (content is TypedValue typed)
        {
            record.TypedValue = RowProjection.IsEnvelope(typed.Type, record.Headers)
                ? Project(typed, _envelopes, RowProjection.OfEnvelope)
                : Project(typed, _rows, RowProjection.OfRow);
        }
        else if (content is JsonObject whole)
        {
            var jsonNulls = JsonNulls.Read(record.Headers);
            JsonNulls.Mark(whole, jsonNulls);
            JsonNode?[] rows = RowChange.IsEnvelope(whole, record.Headers) ? [whole["before"], whole["after"]] : [whole];
            foreach (var row in rows) problem = _json.ApplyToRow(row) ?? problem;
            if (jsonNulls is not []) record.Headers = JsonNulls.Replace(record.Headers!, JsonNulls.MarksIn(whole));
            record.Value = JsonText.BytesOf(whole);
            if (record.TypedValue is { } json) record.TypedValue = json with { Value = JsonText.TextOf(whole) };
        }

        return problem;
    }

    private TypedValue Project(
        TypedValue value, ConditionalWeakTable<DataType, RowProjection> cache, Func<DataType, FieldRules, RowProjection> compile)
    {
        var projection = cache.GetOrAdd(value.Type, compile, Rules);
        return new(projection.Type, projection.Convert(value.Value));
    }
}

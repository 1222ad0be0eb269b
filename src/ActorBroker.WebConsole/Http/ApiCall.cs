using System.Globalization;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Sessions.Authorization;
using ActorBroker.Topics;
using ActorBroker.WebConsole.Metrics;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>One API request: its parameters, its caller, and the services to handle it.</summary>
/// <remarks>Not thread-safe. Invalid input throws a <see cref="Refusal"/>.</remarks>
/// <param name="names">The values of the route's path parameters.</param>
/// <param name="action">The route's name.</param>
internal sealed class ApiCall(
    HttpContext context, IReadOnlyDictionary<string, string> names, HttpCaller caller, ConsoleServices services, string action,
    CancellationToken ct)
{
    private const int PageSizeMax = 1000;

    /// <summary>The query parameters of routes that return a <see cref="Page{T}"/>.</summary>
    public static readonly Parameter[] Paging =
    [
        new("filter", "Case-insensitive name substring."),
        new("skip", "Number of items to skip.", "integer"),
        new("take", $"Maximum results: 1 to {PageSizeMax}; 50 by default.", "integer"),
    ];

    public HttpContext Context => context;

    public HttpCaller Caller => caller;

    public ConsoleServices Services => services;

    /// <summary>The cluster as this node knows it now.</summary>
    public ClusterImage Image => services.Image;

    /// <summary>Has the node's permissions, not the caller's.</summary>
    public BrokerClient Client => services.Host.Client();

    /// <inheritdoc cref="Client"/>
    public BrokerAdmin Admin => Client.Admin;

    /// <summary>Cancelled on timeout or shutdown, and on disconnect unless the request changes something.</summary>
    public CancellationToken Ct => ct;

    /// <summary>The audit log's details of a change, besides the path parameters. Never the content of a record.</summary>
    public string Details { get; set; } = "";

    private string Description =>
        string.Join(", ", names.Select(each => $"{each.Key} {each.Value}").Append(Details).Where(part => part.Length > 0));

    public string this[string name] => names[name];

    public Task<Sample> SampleAsync() => services.Sampler.LatestAsync(ct);

    /// <summary>The topic that the path names.</summary>
    public TopicImage Topic(string name = "topic") =>
        Image.Topic(names[name]) ?? throw Refusal.NotFound($"There is no topic {TopicNames.Shorten(names[name])}.");

    /// <summary>The partition that the path names.</summary>
    public TopicPartition Partition()
    {
        var (topic, number) = (Topic(), Number<int>("partition"));
        return topic.Partition(number) is null
            ? throw Refusal.NotFound($"Topic {topic.Name} has no partition {number}. Use 0 to {topic.Partitions.Length - 1}.")
            : new TopicPartition(topic.Name, number);
    }

    /// <summary>Parses a path parameter.</summary>
    public T Number<T>(string name)
        where T : struct, IParsable<T> => Parse<T>(name, names[name]);

    /// <returns>Null if the parameter is missing or empty.</returns>
    public string? Query(string name) => context.Request.Query[name] is [{ Length: > 0 } text, ..] ? text : null;

    /// <inheritdoc cref="Query(string)"/>
    public T? Query<T>(string name)
        where T : struct, IParsable<T> => Query(name) is { } text ? Parse<T>(name, text) : null;

    /// <inheritdoc cref="Query(string)"/>
    public DateTimeOffset? QueryTime(string name) => Query(name) is not { } text ? null : UtcTimes.Parse(text)
        ?? throw Refusal.BadRequest($"{name}={TopicNames.Shorten(text)} is not a time, such as 2026-12-24T18:00:00Z.");

    /// <summary>The predicate for the query parameter <c>filter</c>.</summary>
    public Func<string, bool> Filter() =>
        Query("filter") is { } part ? name => name.Contains(part, StringComparison.OrdinalIgnoreCase) : _ => true;

    /// <summary>The page of a list that the parameters <c>skip</c> and <c>take</c> select.</summary>
    public Page<TOut> PageOf<T, TOut>(IEnumerable<T> sorted, Func<T, TOut> show)
    {
        var (skip, take, all) = (Query<int>("skip") ?? 0, Query<int>("take") ?? 50, sorted.ToList());
        return skip < 0 || take is < 1 or > PageSizeMax
            ? throw Refusal.BadRequest($"skip={skip} and take={take}: use 0 or more, and 1 to {PageSizeMax}.")
            : new Page<TOut>(all.Count, skip, [.. all.Skip(skip).Take(take).Select(show)]);
    }

    /// <summary>Requires a permission, including one that the route cannot declare, such as on a topic that a record names.</summary>
    public void Demand(RequiredPermission need)
    {
        if (!caller.HasPermission(need)) throw new Refusal(StatusCodes.Status403Forbidden, caller.Refuse(need, action, Description));
    }

    /// <summary>Writes an authorized change to the audit log, with the details known so far.</summary>
    /// <param name="outcome">Null before the attempt.</param>
    public void Audit(string? outcome = null) =>
        caller.Audit(action, outcome is null ? Description : $"{Description}: {outcome}", refusal: null);

    public async Task<T> BodyAsync<T>()
    {
        // A cross-site form cannot send this content type.
        if (!context.Request.HasJsonContentType())
        {
            throw new Refusal(
                StatusCodes.Status415UnsupportedMediaType, "Send the body with Content-Type: application/json (curl --json).");
        }

        try
        {
            return await JsonSerializer.DeserializeAsync<T>(context.Request.Body, ApiJson.Options, ct)
                ?? throw new JsonException("It is null.");
        }
        catch (JsonException cause)
        {
            // The serializer's own messages name .NET types. It wraps the syntax errors of its reader.
            var problem = cause.InnerException is JsonException
                ? $"invalid JSON at line {cause.LineNumber + 1}, column {cause.BytePositionInLine + 1}"
                : cause.Path is null or "$" ? "it is not an object with all required fields"
                : $"the field {TopicNames.Shorten(cause.Path)} is unknown, incomplete or of the wrong type";
            throw Refusal.BadRequest($"The body cannot be read: {problem}. See /api/v1/openapi.json.");
        }
        catch (IOException cause) when (cause is not BadHttpRequestException)
        {
            throw Refusal.BadRequest("The connection has ended before the body. Send it again.");
        }
    }

    public Task SendAsync<T>(T response) => context.Response.WriteAsJsonAsync(response, ApiJson.Options, context.RequestAborted);

    public async Task SendLinesAsync<T>(IAsyncEnumerable<T> lines)
    {
        context.Response.ContentType = ApiJson.LinesType;
        using var stalled = ct.Register(() => AbortIfStarted(context));
        await foreach (var line in lines)
        {
            await ApiJson.WriteLineAsync(context, line);
        }

        // A client that does not read must not hold its search permit beyond the request timeout.
        static void AbortIfStarted(HttpContext context)
        {
            if (context.Response.HasStarted) context.Abort();
        }
    }

    private static T Parse<T>(string name, string text)
        where T : struct, IParsable<T> => T.TryParse(text, CultureInfo.InvariantCulture, out var value)
            ? value
            : throw Refusal.BadRequest(
                $"{name}={TopicNames.Shorten(text)} is not {(value is bool ? "true or false" : "an integer in the allowed range")}.");
}

/// <summary>A page of a list.</summary>
/// <param name="Total">The number of items on all pages.</param>
internal sealed record Page<T>(int Total, int Skip, IReadOnlyList<T> Items);

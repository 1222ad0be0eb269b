using System.Buffers.Text;
using System.Text;
using ActorBroker.Messages;
using ActorBroker.Sessions.Rights;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>A right that a route needs.</summary>
/// <param name="Of">The name in the route's path that says on what; null: on the cluster.</param>
/// <param name="Form">Makes the name of the resource from that one, which stands for <c>{0}</c>.</param>
internal sealed record Right(AccessOperation Operation, ResourceKind Resource, string? Of = null, string Form = "{0}", bool OrOnCluster = false)
{
    public Need NeedOf(IReadOnlyDictionary<string, string> names) =>
        Of is null ? Need.OnCluster(Operation) : new Need(Operation, Resource, Form.Replace("{0}", names[Of], StringComparison.Ordinal), OrOnCluster);
}

/// <summary>One thing that the JSON interface does: where it is, who may, and what goes in and out. Rights, audit log and OpenAPI all follow from it.</summary>
/// <param name="Name">In the audit log, and OpenAPI's operationId.</param>
/// <param name="Path">Below the interface's root; <c>{name}</c> stands for any one segment.</param>
/// <param name="Rights">All of them are needed. None: any caller who is let in, and the answer has only what they may see.</param>
internal sealed record Route(string Name, string Method, string Path, string Summary, params Right[] Rights)
{
    /// <summary>Done, it is in the audit log.</summary>
    public bool IsChange { get; private init; }

    /// <summary>Needs no login.</summary>
    public bool IsPublic { get; init; }

    /// <summary>Its parameters behind the question mark.</summary>
    public IReadOnlyList<Parameter> Query { get; init; } = [];

    /// <summary>Of the body; null: it takes none.</summary>
    public Type? Request { get; private init; }

    /// <summary>Null: 204.</summary>
    public Type? Answer { get; private init; }

    /// <summary>The answer is any number of lines, each of the type <see cref="Answer"/>.</summary>
    public bool IsStreamed { get; private init; }

    public Func<Call, Task> AnswerAsync { get; private init; } = null!;

    public Route Tells<T>(Func<Call, Task<T>> tell) => this with { Answer = typeof(T), AnswerAsync = async call => await call.SendAsync(await tell(call)) };

    public Route Tells<TBody, T>(Func<Call, TBody, Task<T>> tell) => Tells(async call => await tell(call, await call.BodyAsync<TBody>())) with { Request = typeof(TBody) };

    public Route Does(Func<Call, Task> act) => this with
    {
        AnswerAsync = async call =>
        {
            await act(call);
            call.Context.Response.StatusCode = StatusCodes.Status204NoContent;
        },
    };

    public Route Does<TBody>(Func<Call, TBody, Task> act) => Does(async call => await act(call, await call.BodyAsync<TBody>())) with { Request = typeof(TBody) };

    public Route Streams<TBody, T>(Func<Call, TBody, IAsyncEnumerable<T>> lines) => this with
    {
        Request = typeof(TBody),
        Answer = typeof(T),
        IsStreamed = true,
        AnswerAsync = async call => await call.SendLinesAsync(lines(call, await call.BodyAsync<TBody>())),
    };

    public Route AsChange() => this with { IsChange = true };

    /// <summary>The names of the path's parameters, in order.</summary>
    public IEnumerable<string> Parameters => Path.Split('/').Where(segment => segment[0] == '{').Select(segment => segment[1..^1]);

    /// <summary>The decoded path parameters of a request that has matched this route.</summary>
    public Dictionary<string, string> NamesIn(HttpRequest request) =>
        Parameters.ToDictionary(name => name, name => Decode((string)request.RouteValues[name]!));

    /// <summary>A URL cannot hold the valid group names <c>..</c> and <c>\0</c>, so any name may be a tilde and base64url.</summary>
    private static string Decode(string segment) => segment is ['~', .. var coded] && Base64Url.IsValid(coded)
        ? Encoding.UTF8.GetString(Base64Url.DecodeFromChars(coded))
        : Uri.UnescapeDataString(segment);
}

/// <param name="Type">As JSON Schema names it.</param>
internal sealed record Parameter(string Name, string Description, string Type = "string");

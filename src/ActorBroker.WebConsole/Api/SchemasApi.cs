using System.ComponentModel;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Connect.Schemas;
using ActorBroker.Messages;
using ActorBroker.Sessions.Authorization;
using ActorBroker.WebConsole.Http;
using ActorBroker.WebConsole.Records;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Api;

internal sealed record SubjectRow(
    string Subject,
    [property: Description("The latest.")] int Version,
    int Id,
    string SchemaType,
    [property: Description("The topic that the subject is named after, if it exists.")] string? Topic);

internal sealed record SchemaImportView(string Name, string Subject, int Version);

internal sealed record SchemaVersionView(
    int Version, int Id, string Schema, string SchemaType = "AVRO", SchemaImportView[]? References = null);

internal sealed record SubjectView(SchemaVersionView Schema, int[] Versions, string Compatibility, string? Topic, bool MayRegister);

internal sealed record NewSchema(string Schema, string SchemaType = "AVRO", SchemaImportView[]? References = null);

internal sealed record CompatibilityView(bool IsCompatible, string[] Problems);

/// <summary>The schema registry, which applies the caller's ACLs and storage quota as it does on its REST routes.</summary>
internal static class SchemasApi
{
    public static readonly Parameter[] ListQuery =
    [
        .. ApiCall.Paging,
        new("topic", "Only this topic's key and value subjects."),
        new("id", "Only the versions with this schema ID, instead of the latest ones.", "integer"),
    ];

    public static readonly Parameter[] Query = [new("version", "The latest by default.", "integer")];

    public static async Task<Page<SubjectRow>> ListAsync(ApiCall call)
    {
        // The first request to the registry would create its topic.
        if (call.Image.Topic(SchemaRegistry.Topic) is null) return new(0, 0, []);
        var (isWanted, topic) = (call.Filter(), call.Query("topic"));
        var all = call.Query<int>("id") is { } id
            ? await SendAsync<Listed[]>(call, ["schemas", "ids", $"{id}", "versions"])
            : (await SendAsync<string[]>(call, ["subjects"])).Select(subject => new Listed(subject, Version: -1));
        var wanted = all.Where(each => isWanted(each.Subject) && (topic is null || TopicOf(each.Subject) == topic));
        var page = call.PageOf(wanted.OrderBy(each => each.Subject, StringComparer.Ordinal), each => each);
        List<SubjectRow> rows = [];
        foreach (var (subject, version) in page.Items)
        {
            var found = await SendAsync<SchemaVersionView>(call, ["subjects", subject, "versions", $"{version}"]);
            rows.Add(new(subject, found.Version, found.Id, found.SchemaType, call.Image.Topic(TopicOf(subject))?.Name));
        }

        return new(page.Total, page.Skip, rows);
    }

    public static async Task<SubjectView> DescribeAsync(ApiCall call)
    {
        var subject = SubjectOf(call, AccessOperation.Describe);
        if (call.Image.Topic(SchemaRegistry.Topic) is null) throw Refusal.NotFound("No schema is registered yet.");
        return new(
            await SendAsync<SchemaVersionView>(call, ["subjects", subject, "versions", $"{call.Query<int>("version") ?? -1}"]),
            await SendAsync<int[]>(call, ["subjects", subject, "versions"]),
            (await SendAsync<Level>(call, ["config", subject])).CompatibilityLevel,
            call.Image.Topic(TopicOf(subject))?.Name,
            call.Caller.MayWrite(TopicOf(subject)));
    }

    public static async Task<CompatibilityView> CheckAsync(ApiCall call, NewSchema schema)
    {
        var verdict =
            await SendAsync<Verdict>(call, ["compatibility", "subjects", SubjectOf(call, AccessOperation.Describe), "versions"], schema);
        return new(verdict.IsCompatible, verdict.Messages);
    }

    public static async Task<SchemaVersionView> RegisterAsync(ApiCall call, NewSchema schema)
    {
        var registered = await SendAsync<SchemaVersionView>(call, ["subjects", SubjectOf(call, AccessOperation.Write), "versions"], schema);
        call.Details = $"version {registered.Version}, schema {registered.Id}";
        return registered;
    }

    public static string TopicOf(string subject) =>
        subject.LastIndexOf('-') is >= 0 and var at && subject[at..] is "-key" or "-value" ? subject[..at] : subject;

    private static string SubjectOf(ApiCall call, AccessOperation operation)
    {
        call.Demand(new RequiredPermission(operation, ResourceKind.Topic, TopicOf(call["subject"])));
        return call["subject"];
    }

    private static async Task<T> SendAsync<T>(ApiCall call, string[] path, NewSchema? body = null)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(body, ApiJson.Options);
        var request =
            new RegistryRequest(body is null ? "GET" : "POST", path, name => name is "verbose" or "defaultToGlobal" ? "true" : null, bytes)
            {
                Allows = RegisteredSchemas.PermissionsOf(call),
                User = call.Caller.RateLimitedUser,
                Audit = (what, refusal) =>
                {
                    if (refusal is not null) call.Caller.Audit("DescribeSubject", what, refusal);
                },
            };
        var (status, json) = await call.Services.Host.Registry().AnswerAsync(request, call.Ct);
        return status == StatusCodes.Status200OK
            ? JsonSerializer.Deserialize<T>(json, JsonSerializerOptions.Web)!
            : throw new Refusal(status, JsonSerializer.Deserialize<Failure>(json, JsonSerializerOptions.Web)!.Message);
    }

    private sealed record Listed(string Subject, int Version);

    private sealed record Level(string CompatibilityLevel);

    private sealed record Verdict([property: JsonPropertyName("is_compatible")] bool IsCompatible, string[] Messages);

    private sealed record Failure(string Message);
}

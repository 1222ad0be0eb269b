using ActorBroker.Connect.Schemas;
using ActorBroker.Registry.Schemas.Formats;
using static ActorBroker.Registry.Schemas.RegistryCommands;
using static ActorBroker.Messages.AccessOperation;

namespace ActorBroker.Registry.Schemas;

/// <summary>An operation of Confluent's REST API. A node maps <see cref="All"/> with ASP.NET Core routing.</summary>
/// <param name="Template">A route template that has only literals and plain parameters.</param>
internal sealed record RegistryRoute(string Method, string Template, Func<RegistryCall, Task<object>> ServeAsync)
{
    private const string Schema = "/schemas/ids/{id}", Subject = "/subjects/{subject}", Version = Subject + "/versions/{version}";
    private static readonly string[] Types = [JsonSchema.Type, ProtobufSchema.Type, AvroSchema.Type];

    public static IReadOnlyList<RegistryRoute> All { get; } =
    [
        new("GET", "/schemas", call => call.ReadAsync(queries => queries.Schemas())),
        new("GET", "/schemas/types", _ => Task.FromResult<object>(Types)),
        new("GET", Schema, call => call.ReadAsync(queries => queries.Schema(call.Id))),
        new("GET", Schema + "/schema", call => call.ReadAsync(queries => queries.Schema(call.Id).Schema)),
        new("GET", Schema + "/subjects", call => call.ReadAsync(queries => queries.SubjectsWith(call.Id))),
        new("GET", Schema + "/versions", call => call.ReadAsync(queries => queries.VersionsWith(call.Id))),
        new("GET", "/schemas/guids/{id}", call => call.ReadAsync(queries => queries.SchemaWithGuid(call.Id))),
        new("GET", "/schemas/guids/{id}/ids", call => call.ReadAsync(queries => queries.IdsWithGuid(call.Id))),
        new("GET", "/subjects", call => call.ReadAsync(queries => queries.Subjects())),
        new("GET", Subject + "/versions", call => call.DescribeAsync(queries => queries.Versions(call.Subject))),
        new("GET", Version, call => call.DescribeAsync(queries => queries.Version(call.Subject, call.Version))),
        new("GET", Version + "/schema", call => call.DescribeAsync(queries => queries.Version(call.Subject, call.Version).Schema)),
        new("GET", Version + "/referencedby", call => call.DescribeAsync(queries => queries.ReferencedBy(call.Subject, call.Version))),
        new("POST", Subject, call => call.DescribeAsync(queries => queries.LookUp(call.Subject))),
        new("POST", Subject + "/versions", call => call.ChangeAsync(Write, state => Register(state, call.Request, call.Subject, call.Ct))),
        new("DELETE", Subject, call => call.ChangeAsync(Delete, state => DeleteSubject(state, call.Subject, call.IsPermanent))),
        new("DELETE", Version, call =>
            call.ChangeAsync(Delete, state => DeleteVersion(state, call.Subject, call.Version, call.IsPermanent))),
        new("POST", "/compatibility" + Subject + "/versions", call =>
            call.DescribeAsync(queries => queries.Test(call.Subject, null, call.Ct))),
        new("POST", "/compatibility" + Version, call => call.DescribeAsync(queries => queries.Test(call.Subject, call.Version, call.Ct))),
        .. Scoped("GET", "/config", call => call.DescribeAsync(queries => queries.Level(call.Scope))),
        .. Scoped("PUT", "/config", call => call.ChangeAsync(AlterConfigs, state => SetLevel(state, call.Request, call.Scope))),
        .. Scoped("DELETE", "/config", call => call.ChangeAsync(AlterConfigs, state => DeleteLevel(state, call.Scope))),
        .. Scoped("GET", "/mode", call => call.ReadAsync(queries => queries.Mode(call.Scope))),
        .. Scoped("PUT", "/mode", call => call.ChangeAsync(AlterConfigs, state => RegistryModes.Set(state, call.Request, call.Scope))),
        .. Scoped("DELETE", "/mode", call => call.ChangeAsync(AlterConfigs, state => RegistryModes.Delete(state, call.Scope))),
    ];

    /// <summary>Matches a request against this route without ASP.NET Core, for callers in the same process, such as connectors and the
    /// command-line tool.</summary>
    /// <returns>The route's parameters, or null if the request is for another route.</returns>
    public Dictionary<string, string>? Match(RegistryRequest request)
    {
        if (request.Method != Method) return null;
        var segments = Template[1..].Split('/');
        var pairs = segments.Zip(request.Path);
        return segments.Length == request.Path.Count && pairs.All(pair => pair.First[0] == '{' || pair.First == pair.Second)
            ? pairs.Where(pair => pair.First[0] == '{').ToDictionary(pair => pair.First[1..^1], pair => pair.Second)
            : null;
    }

    /// <summary>A setting of the whole registry, and the same setting of one subject.</summary>
    private static RegistryRoute[] Scoped(string method, string root, Func<RegistryCall, Task<object>> serve) =>
        [new(method, root, serve), new(method, root + "/{subject}", serve)];
}

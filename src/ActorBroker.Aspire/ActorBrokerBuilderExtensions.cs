using System.Reflection;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Aspire.Hosting;

/// <summary>Adds ActorBroker to an Aspire app host.</summary>
public static class ActorBrokerBuilderExtensions
{
    private static readonly string Version = typeof(ActorBrokerResource).Assembly
        .GetCustomAttribute<AssemblyInformationalVersionAttribute>()!.InformationalVersion.Split('+')[0];

    /// <summary>Adds a node with a health check, a connection string and a link to its web console. It runs the tool package
    /// <c>ActorBroker.Node</c> of this package's version; see <see cref="WithPackageSource"/>.</summary>
    /// <param name="name">The name of the resource and of its connection string.</param>
    /// <param name="port">The bootstrap port, 1 to 65535. Null: any free one.</param>
    /// <param name="httpPort">The port of the console and the schema registry. Null: any free one.</param>
    public static IResourceBuilder<ActorBrokerResource> AddActorBroker(
        this IDistributedApplicationBuilder builder, [ResourceName] string name, int? port = null, int? httpPort = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(name);
        builder.Services.TryAddSingleton(_ => new TemporaryData());
        var node = new ActorBrokerResource(name, builder.AppHostDirectory);
        return builder.AddResource(node)
            .WithEndpoint(port: port, scheme: "tcp", name: ActorBrokerResource.Kafka)
            .WithHttpEndpoint(port: httpPort, name: ActorBrokerResource.Http)
            .WithArgs(context => AddArguments(node, context))
            .WithHttpHealthCheck("/health", endpointName: ActorBrokerResource.Http)
            .WithUrlForEndpoint(ActorBrokerResource.Http, link => { (link.Url, link.DisplayText) = ("/console/", "Console"); })
            .ExcludeFromManifest();
    }

    /// <summary>Keeps topics between runs of the app host. By default they are deleted when it stops.</summary>
    /// <param name="path">Absolute, or relative to the app host's project. It is created if it is missing.</param>
    public static IResourceBuilder<ActorBrokerResource> WithDataDirectory(this IResourceBuilder<ActorBrokerResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(path);
        builder.Resource.DataDirectory = Path.GetFullPath(path, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    /// <summary>Opens the ports for tracking events and OTLP, as the endpoints <c>ingest</c> and <c>ingest-grpc</c>. Add a write key with
    /// <see cref="WithSetting"/>.</summary>
    /// <param name="port">The port for HTTP, 1 to 65535. Null: any free one.</param>
    /// <param name="grpcPort">The port for OTLP over gRPC. Null: any free one.</param>
    public static IResourceBuilder<ActorBrokerResource> WithIngest(
        this IResourceBuilder<ActorBrokerResource> builder, int? port = null, int? grpcPort = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return WithPort(WithPort(builder, "ingest", "port", port), "ingest-grpc", "grpc-port", grpcPort);

        static IResourceBuilder<ActorBrokerResource> WithPort(
            IResourceBuilder<ActorBrokerResource> node, string endpoint, string setting, int? port)
        {
            var target = node.WithHttpEndpoint(port: port, name: endpoint).GetEndpoint(endpoint).Property(EndpointProperty.TargetPort);
            return node.WithArgs("--set", ReferenceExpression.Create($"broker.ingest.{setting}={target}"));
        }
    }

    /// <summary>Sets a node setting. An unknown key or an invalid value stops the node, whose log names it.</summary>
    /// <param name="key">Such as <c>broker.topics.default-partitions</c>.</param>
    public static IResourceBuilder<ActorBrokerResource> WithSetting(
        this IResourceBuilder<ActorBrokerResource> builder, string key, string value)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        ArgumentNullException.ThrowIfNull(value);
        return builder.WithArgs("--set", $"{key}={value}");
    }

    /// <summary>Fetches the node's tool package from this feed, and from no other. By default that is the feed from which this package
    /// was restored. A server's credentials come from the app host's NuGet configuration.</summary>
    /// <param name="source">The URL of a feed, or a folder: absolute, or relative to the app host's project.</param>
    public static IResourceBuilder<ActorBrokerResource> WithPackageSource(this IResourceBuilder<ActorBrokerResource> builder, string source)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(source);
        builder.Resource.PackageSource = source.Contains("://", StringComparison.Ordinal)
            ? source
            : Path.GetFullPath(source, builder.ApplicationBuilder.AppHostDirectory);
        return builder;
    }

    /// <summary>Runs an installed node instead of the tool package.</summary>
    /// <param name="path">The absolute path of <c>actorbroker-node</c>, or its name if it is on the <c>PATH</c>.</param>
    public static IResourceBuilder<ActorBrokerResource> WithProgram(this IResourceBuilder<ActorBrokerResource> builder, string path)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder.Resource.RunsToolPackage = false;
        return builder.WithCommand(path);
    }

    private static void AddArguments(ActorBrokerResource node, CommandLineArgsCallbackContext context)
    {
        var temporary = context.ExecutionContext.Services.GetRequiredService<TemporaryData>();
        var launcher = node.RunsToolPackage
            ? NodePackage.For(Version, node.WorkingDirectory).Launcher(node.PackageSource, temporary.NuGetConfigOf(node))
            : [];
        object[] arguments =
        [
            .. launcher,
            "--data", node.DataDirectory ?? temporary.DirectoryOf(node),
            "--kafka-port", node.PrimaryEndpoint.Property(EndpointProperty.TargetPort),
            "--http-port", node.HttpEndpoint.Property(EndpointProperty.TargetPort),
            "--akka-port", "0",
        ];
        Array.ForEach(arguments, context.Args.Add);
    }
}

using ActorBroker.Client;
using ActorBroker.Client.Schemas;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;

namespace ActorBroker.Hosting;

/// <summary>Adds a schema registry to an application.</summary>
public static class SchemaRegistryHostingExtensions
{
    /// <summary>Registers <see cref="SchemaRegistryClient"/> and the health check <c>actorbroker.schema-registry</c>. Generated Avro and
    /// Protobuf classes then need no serializer in their options. <see cref="SchemaRegistryOptions"/> come from the configuration section
    /// <c>ActorBroker:SchemaRegistry</c>. Without a user or a token, it uses the client's OAuth client credentials.</summary>
    /// <param name="connectionName">The entry of <c>ConnectionStrings</c> with the registry's URL.</param>
    public static IServiceCollection AddSchemaRegistry(this IServiceCollection services, string connectionName = "schema-registry")
    {
        services.AddOptions<SchemaRegistryOptions>()
            .Configure<IConfiguration, IServiceProvider>((options, configuration, provider) =>
            {
                configuration.GetSection("ActorBroker:SchemaRegistry").Bind(options, binder => binder.ErrorOnUnknownConfiguration = true);
                options.Url = configuration.GetConnectionString(connectionName) ?? options.Url;
                options.FindClient = provider.GetService<BrokerClient>;
            })
            .Validate(
                options => !string.IsNullOrWhiteSpace(options.Url),
                $"ConnectionStrings:{connectionName} is not set. Set it to the schema registry's URL, such as \"http://localhost:9644\".")
            .ValidateOnStart();
        services.AddSingleton(provider => new SchemaRegistryClient(provider.GetRequiredService<IOptions<SchemaRegistryOptions>>().Value));
        services.AddSingleton<ISerializerProvider>(provider => provider.GetRequiredService<SchemaRegistryClient>());
        services.AddHealthChecks().AddCheck<RegistryHealth>(
            "actorbroker.schema-registry", null, ["actorbroker", "ready"], TimeSpan.FromSeconds(3));
        return services;
    }

    private sealed class RegistryHealth(SchemaRegistryClient registry) : IHealthCheck
    {
        public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
        {
            try
            {
                await registry.Api.CheckAsync(cancellationToken).ConfigureAwait(false);
                return HealthCheckResult.Healthy("The schema registry responds.");
            }
            catch (BrokerException cause)
            {
                return new HealthCheckResult(context.Registration.FailureStatus, cause.Message, cause);
            }
        }
    }
}

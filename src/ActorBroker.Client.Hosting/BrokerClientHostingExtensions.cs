using ActorBroker.Client;
using ActorBroker.Streams;
using Akka;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Hosting;

/// <summary>Adds a client, producers and consumers to an application. Invalid settings fail its startup.</summary>
public static class BrokerClientHostingExtensions
{
    /// <summary>Registers <see cref="BrokerClient"/>, one <see cref="Producer{TKey,TValue}"/> per key and value type, and the health check
    /// <c>actorbroker.client</c>. The client has its own actor system, logs to <c>ILogger</c>, and reads the configuration section
    /// <c>ActorBroker:Client</c>.</summary>
    /// <param name="connectionName">The entry of <c>ConnectionStrings</c> with the comma-separated bootstrap servers.</param>
    /// <returns>The builder's services.</returns>
    /// <exception cref="InvalidOperationException">The application already has a client.</exception>
    public static IServiceCollection AddActorBrokerClient(this IHostApplicationBuilder builder, string connectionName = "kafka")
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(connectionName);
        var services = builder.Services;
        if (services.Any(service => service.ServiceType == typeof(BrokerClient) && !service.IsKeyedService))
        {
            throw new InvalidOperationException(
                $"The client for connection '{connectionName}' cannot be added: an application has one {nameof(BrokerClient)}.");
        }

        services.AddSingleton(provider => new ClientSystem(provider, connectionName));
        ClientServices.Add(services, provider => provider.GetRequiredService<ClientSystem>().Client);
        services.AddHealthChecks().Add(new HealthCheckRegistration(
            ClientHealth.Name, provider => new ClientHealth(provider.GetRequiredService<BrokerClient>()), null, ClientHealth.Tags));
        return services;
    }

    /// <summary>Creates the producer for these types at startup, with options from code.</summary>
    /// <param name="configure">Changes the options, after any <c>Configure&lt;ProducerOptions&lt;TKey, TValue&gt;&gt;</c>.</param>
    public static IServiceCollection AddProducer<TKey, TValue>(
        this IServiceCollection services, Func<ProducerOptions<TKey, TValue>, ProducerOptions<TKey, TValue>>? configure = null) =>
        services.AddSingleton(new ProducerSetup<TKey, TValue>(configure ?? (options => options)));

    /// <summary>Runs <see cref="BrokerClient.ProcessAsync"/> while the application runs. Stopping commits what was processed, or
    /// fails.</summary>
    /// <remarks><c>Configure</c> applies to <see cref="ConsumerOptions{TKey,TValue}"/> and <see cref="ProcessingOptions{TKey,TValue}"/>,
    /// without a name or with the group's.</remarks>
    /// <param name="topics">One topic, or several separated by commas.</param>
    /// <param name="configure">Changes the options last.</param>
    public static IServiceCollection AddConsumer<TKey, TValue, THandler>(
        this IServiceCollection services, string groupId, string topics,
        Func<ProcessingOptions<TKey, TValue>, ProcessingOptions<TKey, TValue>>? configure = null)
        where THandler : class, IRecordHandler<TKey, TValue>
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        ArgumentException.ThrowIfNullOrEmpty(topics);
        return services.AddWorker<THandler>(groupId, (provider, client, stopping) =>
        {
            var options = provider.ApplyConfiguration(groupId, new ProcessingOptions<TKey, TValue>
            {
                Topics = [.. topics.Split(',', StringSplitOptions.TrimEntries)],
                Consumer = provider.ApplyConfiguration(groupId, new ConsumerOptions<TKey, TValue> { GroupId = groupId }),
            });
            return client.ProcessAsync(
                configure?.Invoke(options) ?? options,
                (record, ct) => InScopeAsync<THandler>(provider, handler => handler.HandleAsync(record, ct)), stopping);
        });
    }

    /// <summary>Runs a member of a share group while the application runs. Stopping stores the acknowledgements, or fails.</summary>
    /// <remarks><c>Configure</c> applies to <see cref="ShareConsumerOptions{TKey,TValue}"/>, without a name or with the group's, and
    /// overrides <paramref name="options"/>.</remarks>
    /// <param name="workers">Handlers that run at once.</param>
    public static IServiceCollection AddShareWorker<TKey, TValue, THandler>(
        this IServiceCollection services, ShareConsumerOptions<TKey, TValue> options, int workers = 1)
        where THandler : class, IShareRecordHandler<TKey, TValue>
    {
        ArgumentNullException.ThrowIfNull(options);
        return services.AddWorker<THandler>(options.GroupId, (provider, client, stopping) =>
        {
            var configured = provider.ApplyConfiguration(options.GroupId, options.Copy());
            ArgumentOutOfRangeException.ThrowIfLessThan(workers, 1);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(workers, configured.MaxUnacked);
            return ShareAsync(
                client.CreateShareConsumer(configured),
                (record, ct) => InScopeAsync<THandler>(provider, handler => handler.HandleAsync(record, ct)), workers, stopping);
        });
    }

    /// <summary>Runs an Akka stream while the application runs. After a failure it starts again from the committed offsets. Stopping
    /// drains it and commits, or fails. The health check <c>actorbroker.stream.NAME</c> says whether it makes progress.</summary>
    /// <param name="name">For the health check and the log; unique in the application.</param>
    /// <param name="build">Called once at startup. It ends with <c>ToMaterialized(sink, Keep.Both)</c>, which keeps the control of the
    /// source and the task of the sink.</param>
    /// <param name="backoff">The pause before a restart, which grows while the stream commits nothing. By default 250 ms to 30 s.</param>
    /// <exception cref="ArgumentException">Another stream has this name, or the backoff is not positive and ascending.</exception>
    public static IServiceCollection AddStream(
        this IServiceCollection services, string name,
        Func<BrokerClient, IServiceProvider, IRunnableGraph<(SourceControl, Task<Done>)>> build, BackoffSettings? backoff = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(build);
        backoff ??= StreamService.DefaultBackoff;
        if (backoff.Min <= TimeSpan.Zero || backoff.Max < backoff.Min || backoff.Max > StreamService.BackoffMax)
        {
            throw new ArgumentException(
                $"Stream {name} has a backoff from {backoff.Min} to {backoff.Max}. Use a positive minimum, and a maximum between it and "
                    + $"{StreamService.BackoffMax}.", nameof(backoff));
        }

        if (services.Any(service => service.ServiceType == typeof(StreamService) && name.Equals(service.ServiceKey)))
        {
            throw new ArgumentException($"The application already has a stream {name}: give each its own name.", nameof(name));
        }

        services.AddKeyedSingleton(name, (provider, _) => new StreamService(provider, name, build, backoff));
        services.AddHealthChecks().Add(new HealthCheckRegistration($"actorbroker.stream.{name}", StreamOf, null, ClientHealth.Tags));
        return services.AddSingleton<IHostedService>(StreamOf);

        StreamService StreamOf(IServiceProvider provider) => provider.GetRequiredKeyedService<StreamService>(name);
    }

    private static IServiceCollection AddWorker<THandler>(
        this IServiceCollection services, string group, Func<IServiceProvider, BrokerClient, CancellationToken, Task> run)
        where THandler : class
    {
        services.TryAddScoped<THandler>();

        // AddHostedService would keep only the first consumer, because all have the same type.
        return services.AddSingleton<IHostedService>(provider => new ConsumerService(provider, group, typeof(THandler), run));
    }

    private static async Task InScopeAsync<THandler>(IServiceProvider provider, Func<THandler, Task> handle)
        where THandler : class
    {
        var scope = provider.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
        {
            await handle(scope.ServiceProvider.GetRequiredService<THandler>()).ConfigureAwait(false);
        }
    }

    private static async Task ShareAsync<TKey, TValue>(
        ShareConsumer<TKey, TValue> consumer, Func<ShareRecord<TKey, TValue>, CancellationToken, Task> handler, int workers,
        CancellationToken stopping)
    {
        await using (((IAsyncDisposable)consumer).ConfigureAwait(false))
        {
            try
            {
                await consumer.ProcessAsync(handler, workers, stopping).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                await consumer.CloseAsync(CancellationToken.None).ConfigureAwait(false);
            }
        }
    }
}

using System.Collections.Immutable;
using ActorBroker.Client.Consuming;
using Akka.Actor;

namespace ActorBroker.Client.Processing;

/// <summary>One call of <see cref="BrokerClient.ProcessAsync"/>, without the application's types.</summary>
internal sealed record ProcessingJob(
    ImmutableArray<string> Topics, ConsumerSettings Settings, RetrySettings? Retry, int Concurrency, int MaxPending, Attempt Attempt)
{
    /// <summary>Fails with the reason that processing ended.</summary>
    public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <inheritdoc cref="BrokerClient.ProcessAsync"/>
    public static async Task RunAsync<TKey, TValue>(
        BrokerClient client, ProcessingOptions<TKey, TValue> options, Func<ConsumeResult<TKey, TValue>, CancellationToken, Task> handler,
        CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(handler);
        options.Verify();
        var job = new ProcessingJob(
            options.Topics,
            ConsumerSettings.Read(client.System.Settings.Config, client.Settings.ClientId, options.Consumer) with
            {
                RetriesInPlace = !options.AllowsOvertaking,
            },
            options.Consumer.Retry,
            options.ConcurrencyByKey,
            options.MaxPending,
            new Attempts<TKey, TValue>(client, options, handler).RunAsync);
        var actor = client.System.ActorOf(Props.Create(() => new ProcessingActor(client, job)));
        await using var cancelled = ct.Register(() => actor.Tell(new OperationCanceledException(ct), ActorRefs.NoSender)).ConfigureAwait(
            false);
        await job.Ended.Task.ConfigureAwait(false);
    }
}

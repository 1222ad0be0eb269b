using ActorBroker.Client;
using ActorBroker.Hosting;
using ActorBroker.Streams;
using Akka;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Simulation.Applications;

/// <summary>One member's program for each way to consume with Akka.Streams. Each runs until its token is cancelled.</summary>
internal sealed class StreamPrograms(ApplicationModel model, BrokerClient client)
{
    private const int Parallelism = 8, PartitionsMax = 16;

    private static readonly ConsumerOptions<string, string> Options = new() { GroupId = ApplicationModel.Group };

    /// <summary>Constant, because Akka resets a growing backoff by the real clock.</summary>
    private static readonly RestartSettings Restarts = RestartSettings.Create(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), 0);

    private readonly IMaterializer _materializer = client.System.Materializer();

    /// <summary>Of the latest materialization.</summary>
    private SourceControl? _control;

    private Source<Committable<string, string>, SourceControl> Records => client.StrictCommittableSource(Options, model.Input);

    private Source<ShareRecord<string, string>, SourceControl> Jobs =>
        client.ShareSource<string, string>(new() { GroupId = ApplicationModel.Group, Topics = [model.Input] });

    public async Task RunHostedAsync(CancellationToken stop)
    {
        await using var services = new ServiceCollection().AddLogging().AddSingleton(client)
            .AddStream("billing", (_, _) => WithOutput(Records.SelectAsyncUnordered(Parallelism, ToOutputAsync))
                .ToMaterialized(client.CommitSink(), Keep.Both))
            .BuildServiceProvider();
        var stream = services.GetServices<IHostedService>().OfType<IHealthCheck>().Cast<IHostedService>().Single();
        await stream.StartAsync(CancellationToken.None);
        await ClientPrograms.WhenCancelled(stop);
        await stream.StopAsync(CancellationToken.None);
    }

    public async Task RunAsync(CancellationToken stop)
    {
        var finished = Start(stop);
        if (await Task.WhenAny(finished, ClientPrograms.WhenCancelled(stop)) != finished && _control is { } control)
        {
            await control.StopAsync(CancellationToken.None);
        }

        await finished;
    }

    private Task Start(CancellationToken stop) => model.Way switch
    {
        WayToConsume.PlainSource => Controlled(client.PlainSource(Options, consumer => consumer.Subscribe(model.Input)))
            .RunForeach(record => model.Handler.Handle(record.Key), _materializer),
        WayToConsume.ShareSource => Controlled(Jobs).SelectAsyncUnordered(Parallelism, AcceptAsync)
            .RunWith(Sink.Ignore<bool>(), _materializer),
        WayToConsume.RestartSource => Commit(Restarting(Records.SelectAsync(Parallelism, HandleAsync), stop)),
        WayToConsume.Filtered => Commit(Restarting(
            Records.SelectAsync(Parallelism, HandleAsync).Where(offset => KeepOrSkip(offset, offset.Next.Value % 400 < 7))
                .GroupedWithin(5, TimeSpan.FromSeconds(1)).SelectMany(offsets => offsets), stop)),
        WayToConsume.ProducerFlow => Commit(Restarting(WithOutput(Records.SelectAsync(Parallelism, ToOutputAsync)), stop)),
        WayToConsume.CommitEach => Restarting(Records.SelectAsync(Parallelism, HandleAsync).SelectAsync(1, CommitAsync), stop)
            .RunWith(Sink.Ignore<CommittableOffset>(), _materializer),
        WayToConsume.MergedPartitions => Commit(Restarting(
            client.StrictPartitionedSource(Options, model.Input).MergeMany(PartitionsMax, each => each.Records.SelectAsync(2, HandleAsync)),
            stop)),
        WayToConsume.SeparatePartitions => Controlled(client.StrictPartitionedSource(Options, model.Input))
            .RunForeach(each => Commit(each.Records.SelectAsync(2, HandleAsync)), _materializer),
        WayToConsume.Strict => Commit(Restarting(InAnyOrder(Records), stop)),
        WayToConsume.StrictPartitions => Controlled(client.StrictPartitionedSource(Options, model.Input))
            .RunForeach(each => Commit(InAnyOrder(each.Records)), _materializer),
        _ => throw new InvalidOperationException($"{model.Way} is no stream."),
    };

    private Source<T, SourceControl> Controlled<T>(Source<T, SourceControl> source) =>
        source.MapMaterializedValue(control => _control = control);

    /// <summary>A stop during the backoff finds no source to stop, so the next one is empty.</summary>
    private Source<T, NotUsed> Restarting<T>(Source<T, SourceControl> source, CancellationToken stop) =>
        RestartSource.OnFailuresWithBackoff(
            () => stop.IsCancellationRequested ? Source.Empty<T>() : Controlled(source).MapMaterializedValue(_ => NotUsed.Instance),
            Restarts);

    private Source<CommittableOffset, SourceControl> InAnyOrder(Source<Committable<string, string>, SourceControl> records) =>
        records.SelectAsyncUnordered(Parallelism, HandleAsync).Where(offset => KeepOrSkip(offset, offset.Next.Value % 3 == 0));

    private static bool KeepOrSkip(CommittableOffset offset, bool isKept)
    {
        if (!isKept) offset.Skip();
        return isKept;
    }

    private Task<Done> Commit<TMat>(Source<CommittableOffset, TMat> offsets) => offsets.RunWith(client.CommitSink(), _materializer);

    private Source<CommittableOffset, SourceControl> WithOutput(
        Source<(ProducerRecord<string, string>, CommittableOffset), SourceControl> results) =>
        results.Via(client.ProducerFlow<string, string, CommittableOffset>()).Select(each => each.With);

    private async Task<CommittableOffset> HandleAsync(Committable<string, string> each)
    {
        await model.Handler.HandleAsync(each.Record.Key);
        return each.Offset;
    }

    private async Task<(ProducerRecord<string, string>, CommittableOffset)> ToOutputAsync(Committable<string, string> each) =>
        (new ProducerRecord<string, string>(ApplicationModel.Output, each.Record.Key, ""), await HandleAsync(each));

    private async Task<bool> AcceptAsync(ShareRecord<string, string> job)
    {
        await model.Handler.HandleAsync(job.Record.Key);
        job.Accept();
        return true;
    }

    private static async Task<CommittableOffset> CommitAsync(CommittableOffset offset)
    {
        await offset.CommitAsync();
        return offset;
    }
}

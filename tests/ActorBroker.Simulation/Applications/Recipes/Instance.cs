using ActorBroker.Client;
using ActorBroker.Simulation.Checks;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.World;
using ActorBroker.Streams;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ActorBroker.Simulation.Applications.Recipes;

/// <summary>One process that runs a recipe. Only the clock and the random IDs are the simulation's.</summary>
internal sealed class Instance(ScriptContext run, RecipeModel model, Host host, BrokerClient client) : ProgramHost(run, host)
{
    private const string Group = RecipeModel.Group;
    private const int Parallelism = 8;

    private static readonly ConsumerOptions<string, string> Options = new() { GroupId = Group };
    private static readonly ShareConsumerOptions<string, string> QueueOptions = new() { GroupId = Group, Topics = [Shop.Orders] };

    private readonly Machine _machine = host.Machine!;

    protected override Task RunProgramAsync(CancellationToken stop) => model.Recipe switch
    {
        Recipe.Consumer => ConsumeAsync(stop),
        Recipe.Transform => TransformAsync(stop),
        Recipe.Process => client.ProcessAsync<string, string>(
            new()
            {
                Topics = [Shop.Orders],
                ConcurrencyByKey = Parallelism,
                Consumer = Options with { Retry = RetrySettings.After("1s,30s,5m") },
            },
            (order, _) => CallAsync(order.Value), stop),
        Recipe.StrictSource => RunStreamAsync(
            client.StrictCommittableSource(Options, Shop.Orders)
                .SelectAsyncUnordered(Parallelism, each => CallAsync(each.Record.Value, () => each.Offset)),
            client.CommitSink(), stop),
        Recipe.PlainSource => RunStreamAsync(
            client.PlainSource(Options, consumer => consumer.Subscribe(Shop.Orders))
                .SelectAsync(Parallelism, order => CallAsync(order.Value, () => order)),
            Sink.Ignore<ConsumeResult<string, string>>(), stop),
        Recipe.Queue => WorkAsync(stop),
        Recipe.ShareSource => RunStreamAsync(
            client.ShareSource(QueueOptions).SelectAsyncUnordered(Parallelism, job => CallAsync(job.Value, () => job)),
            Sink.ForEach<ShareRecord<string, string>>(job => job.Accept()), stop),
        Recipe.Count or Recipe.Window or Recipe.TableJoin or Recipe.StreamJoin =>
            Build().RunAsync(client.System, new StreamOptions { Clock = client.Cluster.Clock, NewId = NewId }, stop),
    };

    protected override void OnEnded(Exception? failure)
    {
        if (!HandlerException.IsIn(failure) || !model.Recipe.EndsAtException())
        {
            model.Report(SymptomKind.Stop, $"an ordinary event has ended the program: {failure?.ToString() ?? "it has returned"}");
        }
    }

    private Guid NewId() => new(Run.World.Random.Next(), 0, 0, new byte[8]);

    private Task CallAsync(string order) => model.Dependency.CallAsync(order, _machine);

    private async Task<T> CallAsync<T>(string order, Func<T> result)
    {
        await CallAsync(order);
        return result();
    }

    private async Task ConsumeAsync(CancellationToken stop)
    {
        await using var consumer = client.CreateConsumer(Options);
        consumer.Subscribe(Shop.Orders);
        await foreach (var order in consumer.WithCancellation(stop)) await CallAsync(order.Value);
    }

    private async Task TransformAsync(CancellationToken stop)
    {
        await using var consumer = client.CreateConsumer(Options with { CommitMode = CommitMode.Manual });
        consumer.Subscribe(Shop.Orders);
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = Name });
        await producer.TransformAsync(consumer, order =>
        {
            model.Dependency.Call(order.Value);
            return [new(RecipeModel.Output, order.Key, order.Value)];
        }, stop);
    }

    private async Task WorkAsync(CancellationToken stop)
    {
        await using var queue = client.CreateShareConsumer(QueueOptions);
        await queue.ProcessAsync((job, _) => CallAsync(job.Value), Parallelism, stop);
    }

    private async Task RunStreamAsync<T>(Source<T, SourceControl> source, Sink<T, Task<Akka.Done>> sink, CancellationToken stop)
    {
        var (control, finished) = source.ToMaterialized(sink, Keep.Both).Run(client.System.Materializer());
        if (await Task.WhenAny(finished, ClientPrograms.WhenCancelled(stop)) != finished) await control.StopAsync(CancellationToken.None);
        await finished;
    }

    private Topology Build()
    {
        var topology = new Topology(Group);
        var orders = topology.Stream<string, string>(Shop.Orders).Peek(order => model.Dependency.Call(order.Value));
        _ = model.Recipe switch
        {
            Recipe.Count => orders.Count("counts").ToStream().Select(count => BatchResults.Total(count.Key, count.Value))
                .To(RecipeModel.Output),
            Recipe.Window => orders.Window(Tumbling.Of(BatchResults.WindowSize)).Count("counts")
                .Select(count => BatchResults.Total(BatchResults.Window(count.Key.Key, count.Key.Start), count.Value))
                .To(RecipeModel.Output),
            Recipe.TableJoin => orders.Join(topology.Table<string, string>(Shop.Users), BatchResults.Pair).To(RecipeModel.Output),
            _ => orders.Join("pairs", topology.Stream<string, string>(Shop.Users), Within.Of(BatchResults.WindowSize), BatchResults.Pair)
                .To(RecipeModel.Output),
        };
        return topology;
    }
}

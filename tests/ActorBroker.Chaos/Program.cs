using ActorBroker.Benchmarks;
using ActorBroker.Chaos;

// usage: dotnet run -c Release --project tests/ActorBroker.Chaos -- [--minutes N] [--seed N] [--slowdown N] [--only FAULT]
if (ChaosPlan.Parse(args) is not { } plan)
{
    Console.Error.WriteLine("usage: ActorBroker.Chaos [--minutes N] [--seed N] [--slowdown N] [--only FAULT]");
    return 2;
}

using var end = new Interruption();
return await ChaosCommand.RunAsync(plan, end.Token);

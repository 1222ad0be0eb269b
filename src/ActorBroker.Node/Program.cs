using ActorBroker.Node;
using ActorBroker.Sessions.Transport;

InlineCompletions.EnableForBrokerSocketsOnly();
using var reclaimer = new MemoryReclaimer(TimeProvider.System);
return await NodeCommand.RunAsync(args, Console.Out, Console.Error).ConfigureAwait(false);

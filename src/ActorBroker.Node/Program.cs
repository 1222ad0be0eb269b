using ActorBroker.Node;
using ActorBroker.Sessions.Transport;

InlineCompletions.EnableForBrokerSocketsOnly();
return await NodeCommand.RunAsync(args, Console.Out, Console.Error).ConfigureAwait(false);

using ActorBroker.Streams;
using ActorBroker.Streams.Tests.Running;
using ActorBroker.Streams.Tests.Support;

// A member for KillTests; arguments: broker, state folder. It ends with its input, so with the tests at the latest.
using var system = StreamNode.NewSystem(args[0], KillTests.Member);
var running = KillTests.Build().RunAsync(system, new StreamOptions { InstanceId = KillTests.Member, StateFolder = args[1] });
await using var input = Console.OpenStandardInput();
await await Task.WhenAny(running, input.CopyToAsync(Stream.Null));

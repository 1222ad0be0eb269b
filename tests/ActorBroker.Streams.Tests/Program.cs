using ActorBroker.Streams;
using ActorBroker.Streams.Tests.Running;
using ActorBroker.Streams.Tests.Support;

// A member process for KillTests. Arguments: broker, state folder. It exits when stdin closes, so it cannot outlive the tests.
using var system = StreamNode.NewSystem(args[0], KillTests.Member);
var running = KillTests.Build().RunAsync(system, new StreamOptions { InstanceId = KillTests.Member, StateFolder = args[1] });
await using var input = Console.OpenStandardInput();
await await Task.WhenAny(running, input.CopyToAsync(Stream.Null));

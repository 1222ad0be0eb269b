using FsCheck.Fluent;
using Xunit.Sdk;

namespace ActorBroker.Log.Tests.Models;

public sealed class LogModelTests
{
    [Fact]
    public void A_log_matches_its_model_under_random_operations_and_keeps_flushed_records() =>
        Properties.Holds(Gen.Choose(0, int.MaxValue), seed => Run(seed, steps: 60), runs: 500);

    private static bool Run(int seed, int steps)
    {
        var model = new LogModel(seed);
        try
        {
            for (var i = 0; i < steps; i++) model.Step();
            return true;
        }
        catch (Exception failure)
        {
            throw new XunitException($"seed {seed}: {failure.Message}\n{string.Join('\n', model.Trace)}\n{failure}");
        }
    }
}

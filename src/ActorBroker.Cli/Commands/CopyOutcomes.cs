using ActorBroker.Cli.Administration;
using ActorBroker.Client;

namespace ActorBroker.Cli.Commands;

/// <summary>What <c>backup</c> and <c>restore</c> share.</summary>
internal static class CopyOutcomes
{
    /// <summary>For a long run: a broker that is away for a moment is waited for. The caller disposes of it.</summary>
    public static BrokerAdmin PatientAdmin(this CommandContext context) => new(context.Admin.Options with { WaitsForBrokers = true });

    /// <summary>Adds to what ends a run how the user gets on.</summary>
    /// <param name="advice">Follows on the reason.</param>
    public static async Task<T> OrSay<T>(this Task<T> run, string advice)
    {
        try
        {
            return await run;
        }
        catch (OperationCanceledException end)
        {
            throw new CliException($"interrupted; {advice}", end);
        }
        catch (BrokerException failure) when (failure.IsRetriable)
        {
            throw new CliException($"{ErrorText.Of(failure)}; {advice}", failure);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new CliException($"{failure.Message}: free some space, or fix the disk or its file permissions; {advice}", failure);
        }
    }
}

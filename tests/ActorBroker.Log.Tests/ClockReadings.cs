namespace ActorBroker.Log.Tests;

internal static class ClockReadings
{
    extension(TimeProvider clock)
    {
        /// <summary>The time as a record's timestamp.</summary>
        public long NowMs => clock.GetUtcNow().ToUnixTimeMilliseconds();
    }
}

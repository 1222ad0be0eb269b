using ActorBroker.Groups.Consumers;

namespace ActorBroker.Tests.Groups.Consumers;

/// <summary>Invariants under random member, topic and coordinator changes. Each case reports its seed.</summary>
public sealed class ConsumerGroupPropertyTests
{
    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Partition_has_one_owner_and_all_are_assigned_once_the_group_is_stable(bool withFailures, bool withClassicMembers)
    {
        for (var seed = 0; seed < 60; seed++)
        {
            try
            {
                Run(new Random(seed), withFailures, withClassicMembers);
            }
            catch (Exception e)
            {
                throw new InvalidOperationException($"seed {seed}", e);
            }
        }
    }

    private static void Run(Random random, bool withFailures, bool withClassicMembers)
    {
        var driver = new ConsumerGroupDriver();
        var names = new[] { "a", "b", "c", "ab" };
        foreach (var name in names)
        {
            driver.Topics.Set(name, random.Next(1, 9));
        }

        if (withFailures)
        {
            driver.FailsToStore = () => random.Next(10) == 0;
        }

        for (var step = 0; step < 60; step++)
        {
            Step(driver, random, names, step, withFailures, withClassicMembers);
            driver.AdvanceSeconds(random.Next(4) == 0 ? random.NextDouble() * 60 : random.NextDouble());
        }

        driver.FailsToStore = () => false;
        driver.AdvanceSeconds(50);    // the sessions of departed members expire
        driver.RunUntilStable(120);
        CheckAssignments(driver);
        var epoch = driver.Group.Epoch;
        driver.AdvanceSeconds(60);
        Assert.Equal(epoch, driver.Group.Epoch);
    }

    private static void Step(
        ConsumerGroupDriver driver, Random random, string[] names, int step, bool withFailures, bool withClassicMembers)
    {
        var one = driver.Consumers.Count > 0 ? driver.Consumers[random.Next(driver.Consumers.Count)] : null;
        switch (random.Next(12))
        {
            case < 4 when withClassicMembers && random.Next(2) == 0:
                var topic = names[random.Next(names.Length)];
                driver.Join(
                    new SimulatedClassicConsumer(
                        $"classic-{step}", Subscription.Create([topic]), random.Next(2) == 0)
                    { RevocationTime = random.Next(2000) });
                break;
            case < 4:
                var instance = random.Next(3) == 0 ? $"static-{step}" : null;
                driver.Join($"member-{step}", Any(), instance).RevocationTime = random.Next(2) * random.Next(3000);
                break;
            case 4 when one is not null:
                driver.Kill(one);
                break;
            case 5 when one is not null && !withFailures:
                driver.Leave(one);
                break;
            case 6 when one is { InstanceId: not null } && !withFailures:
                driver.Leave(one, isForAWhile: true);
                driver.Join($"back-{step}", one.Subscription, one.InstanceId);
                break;
            case 7 when one is not null:
                one.Subscribe(
                    one is SimulatedClassicConsumer ? Subscription.Create([names[random.Next(names.Length)]]) : Any(), driver.Now);
                break;
            case 8:
                var name = names[random.Next(names.Length)];
                driver.Topics.Set(
                    name, driver.Topics.All.Where(topic => topic.Name == name).Select(topic => topic.Partitions).FirstOrDefault()
                        + random.Next(1, 4));
                break;
            case 9:
                driver.Topics.Delete(names[random.Next(names.Length)]);
                break;
            case 10:
                driver.Compact();
                driver.FailOver();
                break;
            case 11:
                driver.FailOver();
                break;
            default:
                break;
        }

        Subscription Any() =>
            random.Next(3) == 0
                ? Subscription.Create([], "a.*")
                : Subscription.Create(names.Where(_ => random.Next(2) == 0).DefaultIfEmpty("a"));
    }

    /// <summary>Every subscribed partition has an owner.</summary>
    private static void CheckAssignments(ConsumerGroupDriver driver)
    {
        var wanted = driver.Consumers.SelectMany(consumer => driver.Topics.TopicsOf(consumer.Subscription)).Distinct()
            .SelectMany(topic => Enumerable.Range(0, topic.Partitions).Select(number => new GroupPartition(topic.Id, number)));
        Assert.Equal(wanted.Order(), driver.Consumers.SelectMany(consumer => consumer.Owned).Order());
        foreach (var consumer in driver.Consumers)
        {
            var topics = driver.Topics.TopicsOf(consumer.Subscription).Select(topic => topic.Id).ToHashSet();
            Assert.All(consumer.Owned, partition => Assert.Contains(partition.TopicId, topics));
        }
    }
}

using Skep.Docker;
using Skep.View;
using Skep.View.Health;
using Xunit;

namespace Skep.UnitTests.View;

/// <summary>Tasks that cannot pull from the built-in registry.</summary>
public sealed class RegistryProblemsTests
{
    private const string SystemImage = "127.0.0.1:9326/skep:0.3.0-1f3a9c286cac";
    private const string BuiltImage = "127.0.0.1:9326/shop/db:86cac51db832@sha256:0123";

    private static readonly DateTimeOffset s_now = new(2026, 12, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(SystemImage, "w1 lacks Skep's system image")]
    [InlineData(BuiltImage, "w1 cannot pull 127.0.0.1:9326/shop/db:86cac51db832 from the built-in registry")]
    public void The_advice_is_to_repair_the_registry_and_neither_a_login_nor_a_rollback(string image, string cause)
    {
        var problem = Rejected("shop_db", image);
        Assert.Contains(cause, problem.Text);
        Assert.Contains("`skep image up`", problem.Remedy.Text);
        Assert.DoesNotContain("login", problem.Remedy.Text);
        Assert.DoesNotContain("rollback", problem.Remedy.Text);
    }

    [Fact]
    public void A_service_without_a_login_does_not_blame_the_registry()
    {
        var problem = Rejected("shop_db", BuiltImage, lacksLogin: true);
        Assert.EndsWith("because the service has no login for it.", problem.Text);
        Assert.Equal("skep deploy", Assert.Single(problem.Remedy.Commands).Line);
    }

    [Fact]
    public void A_registry_without_its_own_image_is_the_one_cause()
    {
        var foreign = Rejected("blog", "r.example.com/blog:1");
        Problem[] waiting = [Rejected("shop_db", BuiltImage), foreign, Rejected("skep-edge_edge", SystemImage)];
        Assert.Equal(waiting, RegistryProblems.Merge(waiting));

        var merged = RegistryProblems.Merge([.. waiting, Rejected("skep-images_store", SystemImage)]).ToList();
        Assert.Equal(["skep-images_store", "blog"], merged.Select(problem => problem.Subject.Name));
        Assert.EndsWith("Waiting for the registry: shop_db, skep-edge_edge", merged[0].Text);
    }

    [Theory]
    [InlineData(0, "is waiting for a copy of the images", "ready and active again")]
    [InlineData(1, "is copying the images", "docker service logs")]
    public void A_starting_replica_is_getting_its_copy(int running, string text, string remedy)
    {
        const string Name = "skep-images_store";
        var service = new ServiceRow(Name, Name, SystemImage, "replicated", "", running, 2, [], "", "", 1, s_now.AddHours(-5));
        var task = new TaskRow("t", $"{Name}.1", Name, Name, "n", "w1", SystemImage,
            TaskState.Starting, TaskState.Running, s_now, "", null, "c");
        var about = new ServiceCase(service, [new(task.State, "", 1, task, task.Since, Places: 1, Repeats: 1)],
            s_now)
        { IsVerbose = true };
        var problem = Assert.Single(ServiceProblems.Of(about));
        Assert.StartsWith($"The built-in registry on w1 {text}", problem.Text);
        Assert.Contains(remedy, problem.Remedy.Text);
    }

    private static Problem Rejected(string name, string image, bool lacksLogin = false)
    {
        var service = new ServiceRow(name, name, image, "replicated", "", 0, 1, [], "", "", 1, s_now.AddHours(-5));
        var error = $"No such image: {image}";
        var task = new TaskRow("t", $"{name}.1", name, name, "n", "w1", image,
            TaskState.Rejected, TaskState.Running, s_now, error, null, "c");
        task = task with { Created = s_now };
        var about = new ServiceCase(service, [new(task.State, error, 4, task, task.Since, Places: 1, Repeats: 4)], s_now)
        {
            IsVerbose = true,
            Needs = () => new() { HasPrevious = true, PreviousImage = "127.0.0.1:9326/shop/db:older", LacksRegistryLogin = lacksLogin },
        };
        return Assert.Single(ServiceProblems.Of(about));
    }
}

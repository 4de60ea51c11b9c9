// Which address a member tells its clients, where its configuration and its record in the log both name one.
#include "cluster_member/membership/address_book.h"

#include "tests/unit/cluster_member/cluster_scene.h"

namespace fulmar::cluster::test {

TEST_CASE("address book: an added member keeps its ingress address unless [ingress] names another") {
    MemberAddress listed = ClusterScene::address_of(1);
    const MemberRecord record{.id = 1, .address = listed.ingress, .ingress = "10.77.0.9:30000"};
    std::string expected = record.ingress;
    SUBCASE("it is only in [members]") {}
    SUBCASE("it is also in [ingress]") {
        expected = listed.ingress = "10.77.0.8:31000";
    }

    ClusterScene scene(1);
    const Member& member = scene.member(scene.await_leader());
    MemberOptions options = scene.options;
    options.id = 0;
    options.members.push_back(listed);

    agent::World world;
    const auto driver = world.make_driver();
    driver->poll_inline(world.clock.now());
    ClientOptions wanted;
    wanted.dir = driver->options().dir;
    wanted.own_thread = false;
    const auto client = Client::try_connect(std::move(wanted), {&world.memory, &world.clock}).value();
    ConsensusLinks links(options, *client, Secret{}, world.clock.now());

    AddressBook book({options, member.consensus(), links, member.state(), member.health()}, {{1, record}});
    (void)book.poll(world.clock.now());
    CHECK(options.find(1)->ingress == expected);
    CHECK(options.find(1)->consensus == listed.consensus);
}

}  // namespace fulmar::cluster::test

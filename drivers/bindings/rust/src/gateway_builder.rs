//! The options of a gateway.

use crate::options::{setters, Options};
use crate::{Client, Gateway, Result};

/// The options of a [`Gateway`]. [`Client::gateway`] begins them.
#[derive(Clone, Debug)]
#[must_use]
pub struct GatewayBuilder<'a> {
    client: &'a Client,
    options: Options,
}

/// What the members send to a gateway.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reads {
    /// Only what is the gateway's own.
    Inbox,
    /// That, and what applications publish.
    InboxAndPublished,
    /// The whole order.
    Feed,
}

impl Client {
    /// Begins the options of a gateway. A newer gateway of the same name ends the older one.
    pub fn gateway(&self, name: &str) -> GatewayBuilder<'_> {
        let mut options = Options::default();
        options.set("name", name);
        GatewayBuilder { client: self, options }
    }
}

impl GatewayBuilder<'_> {
    setters! {
        /// Says who gets the messages, or `*` for everybody. The default is the cluster's only application.
        fn application(name: &str) => "application" = name;
        /// Takes the first free name of NAME-0, NAME-1 and so on, and ends no other gateway. Such a gateway cannot receive.
        fn shares_name() => "shares-name" = "true";
        /// Has polls also deliver each ordinary message to this gateway or to everybody.
        fn receives() => "receives" = "true";
        /// Receives all that follows an earlier run's [`Bookmark`](crate::Bookmark).
        fn bookmark(text: &str) => "bookmark" = text;
        /// Receives from this index on.
        fn from(index: u64) => "from" = index.to_string();
        /// Says what the members send. The default is the feed for a gateway that receives, and otherwise the inbox.
        fn reads(reads: Reads) => "reads" = match reads {
            Reads::Inbox => "inbox",
            Reads::InboxAndPublished => "inbox-and-published",
            Reads::Feed => "feed",
        };
    }

    /// Opens the gateway, and waits until the cluster has accepted it.
    pub fn open(&self) -> Result<Gateway> {
        Gateway::open_with(self.client, &self.options)
    }
}

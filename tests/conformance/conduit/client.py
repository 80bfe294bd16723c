# SPDX-License-Identifier: Apache-2.0
"""Does every operation with the package that openapi-python-client generates. The argument is the gateway's URL."""

import secrets
import sys
from typing import TypeVar

import httpx

from generated import AuthenticatedClient, Client, models
from generated.api.articles import (delete_articles_by_slug, delete_articles_by_slug_favorite, get_articles,
                                    get_articles_by_slug, get_articles_feed, post_articles,
                                    post_articles_by_slug_favorite, put_articles_by_slug)
from generated.api.comments import (delete_articles_by_slug_comments_by_id, get_articles_by_slug_comments,
                                    post_articles_by_slug_comments)
from generated.api.profiles import (delete_profiles_by_username_follow, get_profiles_by_username,
                                    post_profiles_by_username_follow)
from generated.api.tags import get_tags
from generated.api.users import get_user, post_users, post_users_login, put_user

T = TypeVar("T")


def ok(result: T | models.UsersErrorsBody | models.ArticlesErrorsBody | models.SkerryGatewayError | None) -> T:
    assert result is not None and not isinstance(result, (models.UsersErrorsBody, models.ArticlesErrorsBody)), result
    assert not isinstance(result, models.SkerryGatewayError), result
    return result


def report(response: httpx.Response) -> None:
    if response.is_success:
        print(response.request.method, response.url.path)


HOOKS = {"event_hooks": {"response": [report]}}
stranger = Client(sys.argv[1], httpx_args=HOOKS)


def sign_up(name: str) -> AuthenticatedClient:
    login = models.UsersLogin(email=f"{name}@example.com", password=secrets.token_hex(12))
    user = models.UsersNewUser(email=login.email, password=login.password, username=name)
    assert ok(post_users.sync(client=stranger, body=models.UsersUserBodyNewUser(user))).user.bio is None
    token = ok(post_users_login.sync(client=stranger, body=models.UsersUserBodyLogin(login))).user.token
    return AuthenticatedClient(sys.argv[1], token=token, prefix="Token", httpx_args=HOOKS)


writer, reader = sign_up("py-writer"), sign_up("py-reader")
bio = models.UsersUserBodyUserChange(models.UsersUserChange(bio="sails", image=None))
assert ok(put_user.sync(client=writer, body=bio)).user.bio == "sails"
assert ok(get_user.sync(client=writer)).user.username == "py-writer"

draft = models.ArticlesNewArticle(title="Tides", description="Daily", body="Ebb", tag_list=["py", 'a "b", {潮}'])
article = ok(post_articles.sync(client=writer, body=models.ArticlesArticleBodyNewArticle(draft))).article
assert article.tag_list == ['a "b", {潮}', "py"] and article.created_at.tzinfo
slug = article.slug
change = models.ArticlesArticleBodyArticleChange(models.ArticlesArticleChange(body="Flow"))
assert ok(put_articles_by_slug.sync(slug, client=writer, body=change)).article.updated_at > article.created_at
assert ok(get_articles_by_slug.sync(slug, client=reader)).article.body == "Flow"
assert ok(get_articles.sync(client=reader, author="py-writer", tag="py")).articles_count == 1
assert ok(get_articles.sync(client=reader, author="py-nobody")).articles_count == 0
assert "py" in ok(get_tags.sync(client=stranger)).tags

assert ok(post_profiles_by_username_follow.sync("py-writer", client=reader)).profile.following
assert ok(get_profiles_by_username.sync("py-writer", client=reader)).profile.following
assert ok(get_articles_feed.sync(client=reader, limit=5)).articles[0].slug == slug
assert not ok(delete_profiles_by_username_follow.sync("py-writer", client=reader)).profile.following

assert ok(post_articles_by_slug_favorite.sync(slug, client=reader)).article.favorites_count == 1
assert ok(delete_articles_by_slug_favorite.sync(slug, client=reader)).article.favorites_count == 0

thanks = models.ArticlesCommentBodyNewComment(models.ArticlesNewComment(body="Thanks"))
comment = ok(post_articles_by_slug_comments.sync(slug, client=reader, body=thanks)).comment
assert ok(get_articles_by_slug_comments.sync(slug, client=reader)).comments == [comment]
delete_articles_by_slug_comments_by_id.sync(slug, comment.id, client=reader)
assert not ok(get_articles_by_slug_comments.sync(slug, client=reader)).comments
delete_articles_by_slug.sync(slug, client=writer)

refused = get_articles.sync(client=reader, limit=0)
assert isinstance(refused, models.ArticlesErrorsBody) and len(refused.errors["limit"]) == 1

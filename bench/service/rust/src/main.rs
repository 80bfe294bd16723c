// SPDX-License-Identifier: Apache-2.0
//
// The two services of bench_service in Rust, with axum, tonic and tokio-postgres: PROGRAM front|stock. Both read PORT
// and DATABASE_URL, and front also reads STOCK_ADDRESS.
use std::{env, error::Error, net::SocketAddr, sync::Arc, time::Duration};

use axum::{
    Json, Router,
    extract::{Path, State},
    http::StatusCode,
    response::{IntoResponse, Response},
    routing::{get, post},
    serve::ListenerExt,
};
use deadpool_postgres::{Manager, Pool};
use moka::future::Cache;
use serde::Serialize;
use tokio_postgres::{NoTls, Row};
use tonic::transport::{Channel, Endpoint, Server};

mod catalogue {
    tonic::include_proto!("catalogue");
}
use catalogue::{
    StockReply, StockRequest,
    stock_service_client::StockServiceClient,
    stock_service_server::{StockService, StockServiceServer},
};

#[derive(Clone, Serialize)]
struct Product {
    id: i64,
    name: String,
    stock: i32,
}

#[derive(Serialize)]
struct Order {
    product: i64,
    left: i32,
}

#[derive(Clone)]
struct Failure(String);

impl<E: Error> From<E> for Failure {
    fn from(error: E) -> Self {
        Failure(error.to_string())
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        (StatusCode::INTERNAL_SERVER_ERROR, self.0).into_response()
    }
}

struct App {
    pool: Pool,
    stock: StockServiceClient<Channel>,
    cache: Cache<i64, Product>,
}

type Answer<T> = Result<Json<T>, Failure>;

fn to_product(row: &Row) -> Product {
    Product { id: row.get(0), name: row.get(1), stock: row.get(2) }
}

async fn read_product(pool: &Pool, id: i64) -> Result<Product, Failure> {
    let client = pool.get().await?;
    let statement = client.prepare_cached("select id, name, stock from products where id = $1").await?;
    Ok(to_product(&client.query_one(&statement, &[&id]).await?))
}

async fn json(Path(id): Path<i64>) -> Json<Product> {
    Json(Product { id, name: "product".to_owned(), stock: 1 })
}

async fn row(State(app): State<Arc<App>>, Path(id): Path<i64>) -> Answer<Product> {
    Ok(Json(read_product(&app.pool, id).await?))
}

async fn rows(State(app): State<Arc<App>>, Path(id): Path<i64>) -> Answer<Vec<Product>> {
    let client = app.pool.get().await?;
    let sql = "select id, name, stock from products where category = $1 order by id";
    let statement = client.prepare_cached(sql).await?;
    Ok(Json(client.query(&statement, &[&id]).await?.iter().map(to_product).collect()))
}

async fn transaction(State(app): State<Arc<App>>, Path(id): Path<i64>) -> Answer<Order> {
    let mut client = app.pool.get().await?;
    let tx = client.transaction().await?;
    let select = tx.prepare_cached("select amount from shelves where id = $1").await?;
    let amount: i32 = tx.query_one(&select, &[&id]).await?.get(0);
    let update = tx.prepare_cached("update shelves set amount = amount - 1 where id = $1").await?;
    tx.execute(&update, &[&id]).await?;
    let insert = tx.prepare_cached("insert into orders (product) values ($1)").await?;
    tx.execute(&insert, &[&id]).await?;
    tx.commit().await?;
    Ok(Json(Order { product: id, left: amount - 1 }))
}

async fn call(State(app): State<Arc<App>>, Path(id): Path<i64>) -> Answer<Product> {
    let reply = app.stock.clone().get_stock(StockRequest { id }).await?.into_inner();
    Ok(Json(Product { id: reply.id, name: reply.name, stock: reply.stock }))
}

async fn cached(State(app): State<Arc<App>>, Path(id): Path<i64>) -> Answer<Product> {
    app.cache.try_get_with(id, read_product(&app.pool, id)).await.map(Json).map_err(Arc::unwrap_or_clone)
}

struct Stock(Pool);

#[tonic::async_trait]
impl StockService for Stock {
    async fn get_stock(
        &self,
        request: tonic::Request<StockRequest>,
    ) -> Result<tonic::Response<StockReply>, tonic::Status> {
        let Product { id, name, stock } =
            read_product(&self.0, request.get_ref().id).await.map_err(|failure| tonic::Status::internal(failure.0))?;
        Ok(tonic::Response::new(StockReply { id, name, stock }))
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let manager = Manager::new(env::var("DATABASE_URL")?.parse()?, NoTls);
    let pool = Pool::builder(manager).max_size(10).build()?;
    let address = SocketAddr::from(([127, 0, 0, 1], env::var("PORT")?.parse()?));
    if env::args().nth(1).as_deref() != Some("front") {
        return Ok(Server::builder().add_service(StockServiceServer::new(Stock(pool))).serve(address).await?);
    }
    let channel = Endpoint::from_shared(format!("http://{}", env::var("STOCK_ADDRESS")?))?.connect_lazy();
    let cache = Cache::builder().max_capacity(10_000).time_to_live(Duration::from_secs(300)).build();
    let routes = Router::new()
        .route("/json/{id}", get(json))
        .route("/row/{id}", get(row))
        .route("/rows/{id}", get(rows))
        .route("/transaction/{id}", post(transaction))
        .route("/call/{id}", get(call))
        .route("/cached/{id}", get(cached))
        .with_state(Arc::new(App { pool, stock: StockServiceClient::new(channel), cache }));
    let listener = tokio::net::TcpListener::bind(address).await?.tap_io(|stream| {
        let _ = stream.set_nodelay(true);
    });
    Ok(axum::serve(listener, routes).await?)
}
